import type { Branch } from '../call/atomic-calls.ts';
import type { Context } from '../context/context.ts';
import type { SqlSession } from '../host/database.ts';
import type { LivingHolders } from './expired-records.ts';

/** A snapshot that a call asks for. */
export interface SnapshotRequest extends Pick<Context, 'cancellation'> {
	/** The tokens of events that its projections must have seen. */
	readonly after: string | readonly string[] | undefined;
	/** Whether it may come from a replica that is behind. */
	readonly mayLag: boolean;
	/** Takes a snapshot at the consistency level of the call. */
	take<T>(work: (session: SqlSession) => Promise<T>): Promise<T>;
}

/** The ways in which a feature follows the transactions of a service. To take part in them, it adds a `TransactionPart`. */
export interface UnitHook {
	/** Called when a transaction was prepared. Call `committed` after it has committed here. */
	prepared?(branch: Branch, committed: () => void): void;
	/** Called after a commit that has appended events. */
	appended?(): void;
	/** Called after a commit that may change what reads return, if the parts of the unit have not heard of it. */
	changed?(): void;
	/** Wraps each snapshot of `read`. It runs `work` by `request.take`, and may do so later, or several times. */
	snapshot?<T>(work: (session: SqlSession) => Promise<T>, request: SnapshotRequest): Promise<T>;
	/** Decides about the expired idempotency records that have a holder. */
	readonly livingHolders?: LivingHolders;
}

/** The hooks of one service. They run in the order in which they were added, and none replaces another. */
export class UnitHooks {
	readonly #hooks: UnitHook[] = [];
	/** Those that wrap snapshots, so that a read does not pay for the others. */
	readonly #wrappers: UnitHook[] = [];

	add(hook: UnitHook): void {
		this.#hooks.push(hook);
		if (hook.snapshot !== undefined) this.#wrappers.push(hook);
	}

	prepared(branch: Branch, committed: () => void): void {
		for (const hook of this.#hooks) hook.prepared?.(branch, committed);
	}

	appended(): void {
		for (const hook of this.#hooks) hook.appended?.();
	}

	changed(): void {
		for (const hook of this.#hooks) hook.changed?.();
	}

	/** The first hook is the outermost. */
	snapshot<T>(work: (session: SqlSession) => Promise<T>, request: SnapshotRequest): Promise<T> {
		return this.#wrappers.reduceRight(wrapped, request).take(work);
	}

	/** A holder lives until some hook knows that it has ended. */
	async livingHolders(holders: readonly string[]): Promise<ReadonlySet<string>> {
		let living: ReadonlySet<string> = new Set(holders);
		for (const hook of this.#hooks) living = (await hook.livingHolders?.([...living])) ?? living;
		return living;
	}
}

function wrapped(inner: SnapshotRequest, hook: UnitHook): SnapshotRequest {
	const take: SnapshotRequest['take'] = (work) => hook.snapshot?.(work, inner) ?? inner.take(work);
	return { ...inner, take };
}

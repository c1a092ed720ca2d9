import {
	type CrdtEntry,
	type CrdtPath,
	type CrdtReplica,
	type CrdtState,
	dotStore,
} from '@flotilla/protocols/crdt';
import { CallContext, usingPlatform } from '../../call/call-context.ts';
import type { Context } from '../../context/context.ts';
import { currentContext } from '../../context/current.ts';
import { hex } from '../../context/hex.ts';
import { givenId, tenantOfId } from '../../context/tenant-ids.ts';
import type { ErrorCode } from '../../errors/error-table.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import { Journal, type JournalParts } from './journal.ts';
import { crdtLimits } from './limits.ts';
import { SHARDS, type ShardState, shardOf } from './shard.ts';
import { entriesBytes, stateBytes } from './state-size.ts';

interface CrdtStoreParts extends Omit<JournalParts, 'states'> {
	readonly telemetry: Telemetry;
	readonly otherDirectories?: readonly string[];
	/** Called with the difference of each write of this instance, once it is durable. */
	readonly written: (difference: ShardState) => void;
}

/** The CRDTs of one service at this instance: in memory, and in a journal. */
export class CrdtStore implements CrdtReplica {
	readonly #parts: CrdtStoreParts;
	readonly #journal: Journal;
	readonly #shards = new Map<number, CrdtState>();
	readonly #digests = new WeakMap<CrdtState, string>();
	/** The CRDTs of which a tenant has written a value. */
	readonly #ofTenants = new Set<string>();
	#isOpen = false;

	constructor(parts: CrdtStoreParts) {
		this.#parts = parts;
		this.#journal = new Journal({ ...parts, states: () => [...this.#shards] });
	}

	get writer(): string {
		return this.#journal.writer;
	}

	/** A digest of each shard that is not empty. */
	get digests(): Readonly<Record<number, string>> {
		return Object.fromEntries(
			[...this.#shards].map(([shard, state]) => [shard, this.#digestOf(state)]),
		);
	}

	async open(): Promise<void> {
		const { states, damagedLines } = await this.#journal.read();
		for (const state of states) this.#apply(state);
		this.#isOpen = true;
		// The service may have run in another process before, whose writes no running instance has.
		for (const directory of this.#parts.otherDirectories ?? [])
			await this.merge(await this.#journal.readOther(directory));
		if (damagedLines === 0) return;
		const { telemetry, service } = this.#parts;
		telemetry.log('warn', 'torn or damaged lines of CRDTs were skipped', {
			service,
			lines: damagedLines,
		});
	}

	under(path: CrdtPath): readonly CrdtEntry[] {
		this.#checkOpen();
		const states = path.length > 1 ? [this.#stateOf(shardOf(path))] : [...this.#shards.values()];
		return states.flatMap((state) => dotStore.under(state, path));
	}

	hasTenants(name: string): boolean {
		return this.#ofTenants.has(name);
	}

	async write(path: CrdtPath, json: string | undefined): Promise<void> {
		const context = usingPlatform(currentContext());
		this.#checkOpen();
		const obstacle = obstacleTo(context);
		if (obstacle !== undefined) {
			const message = `${this.#subjectOf(path)} was not changed, because ${obstacle.reason}.`;
			throw new FlotillaError(obstacle.code, message);
		}
		const shard = shardOf(path);
		const before = this.#stateOf(shard);
		const difference = dotStore.write(before, { writer: this.writer, path, json });
		const after = dotStore.merge(before, difference);
		this.#checkRoom(path, before, after);
		this.#shards.set(shard, after);
		this.#noteTenants(difference);
		if (context instanceof CallContext && context.command) context.command.externalEffects++;
		try {
			await this.#journal.append([[shard, difference]]);
		} catch (cause) {
			const message = `${this.#subjectOf(path)} was changed, but not stored.`;
			throw new FlotillaError((cause as FlotillaError).code, message, { effect: 'unknown', cause });
		}
		this.#parts.written([shard, difference]);
	}

	/** Merges states of another instance, beyond any limit: rejecting them would prevent convergence. */
	async merge(states: readonly ShardState[]): Promise<void> {
		this.#checkOpen();
		for (const state of states) this.#apply(state);
		if (states.length > 0) await this.#journal.append(states);
	}

	/** Returns a batch of the shards that have other digests, and the shard at which the next batch begins. */
	async differing(
		digests: Readonly<Record<number, unknown>>,
		from: number,
	): Promise<{ readonly states: readonly ShardState[]; readonly next: number }> {
		this.#checkOpen();
		const states: ShardState[] = [];
		let next = from;
		for (let sizeBytes = 0; next < SHARDS && sizeBytes < crdtLimits.syncBatchBytes; next++) {
			const state = this.#shards.get(next);
			if (state === undefined || this.#digestOf(state) === digests[next]) continue;
			states.push([next, state]);
			sizeBytes += stateBytes(state);
		}
		// No dot leaves before it is durable, or a restart would use it again.
		if (states.length > 0) await this.#journal.append([]);
		return { states, next };
	}

	close(): Promise<void> {
		this.#isOpen = false;
		return this.#journal.close();
	}

	#apply([shard, state]: ShardState): void {
		this.#shards.set(shard, dotStore.merge(this.#stateOf(shard), state));
		this.#noteTenants(state);
	}

	#noteTenants({ entries }: CrdtState): void {
		for (const { path } of entries) {
			const [name = ''] = path;
			if (tenantOfId(name) !== undefined) this.#ofTenants.add(givenId(name));
		}
	}

	#stateOf(shard: number): CrdtState {
		return this.#shards.get(shard) ?? dotStore.empty;
	}

	#digestOf(state: CrdtState): string {
		const digest =
			this.#digests.get(state) ??
			hex(this.#parts.host.crypto.digest(JSON.stringify(state)).subarray(0, 8));
		this.#digests.set(state, digest);
		return digest;
	}

	/** Rejects only growth, so that a value which merges have made too large can shrink again. */
	#checkRoom(path: CrdtPath, before: CrdtState, after: CrdtState): void {
		const sizeIn = (state: CrdtState): number =>
			entriesBytes(dotStore.under(state, path.slice(0, 2)));
		const sizeBytes = sizeIn(after);
		if (sizeBytes <= sizeIn(before)) return;
		const isTooLarge = sizeBytes > crdtLimits.valueBytes;
		if (!isTooLarge && stateBytes(after) <= crdtLimits.serviceBytes / SHARDS) return;
		const reason = isTooLarge
			? `it would have ${sizeBytes} bytes, more than ${crdtLimits.valueBytes}`
			: `its part of the ${crdtLimits.serviceBytes} bytes for all values of the service is full`;
		throw new FlotillaError(
			'FLOTILLA_CRDT_FULL',
			`${this.#subjectOf(path)} was not changed: ${reason}.`,
			{ details: { isOfOneItem: isTooLarge } },
		);
	}

	#checkOpen(): void {
		if (this.#isOpen) return;
		const message = `The CRDTs of ${this.#parts.service} were used before its start or after its end.`;
		throw new FlotillaError('FLOTILLA_UNAVAILABLE', message);
	}

	/** Omits the keys, which may be personal data. */
	#subjectOf([name = '']: CrdtPath): string {
		return `The CRDT '${givenId(name)}' of ${this.#parts.service}`;
	}
}

/** Why a context must not write: a change of a CRDT cannot be rolled back. */
function obstacleTo(
	context: Context | undefined,
): { readonly code: ErrorCode; readonly reason: string } | undefined {
	if (context?.inTransaction) {
		return { code: 'FLOTILLA_CALL_IN_TX', reason: 'a transaction is open, which may run again' };
	}
	if (!(context instanceof CallContext)) return undefined;
	const { branch, command, operation } = context;
	// A middleware, which may count calls, cannot choose which of them take part.
	const isParticipant = branch !== undefined && command?.isInHandler === true;
	if (isParticipant || command?.atomic !== undefined) {
		return { code: 'FLOTILLA_ATOMIC_CALL', reason: 'a CRDT cannot take part in `atomic`' };
	}
	// After a timeout, a handler may still undo its changes in a `finally` block.
	if (command?.failedWith !== 'none') return undefined;
	return { code: 'FLOTILLA_CALLER_FAILED', reason: `${operation.address} has already failed` };
}

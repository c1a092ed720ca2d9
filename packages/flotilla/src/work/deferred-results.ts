import type { CallContext } from '../call/call-context.ts';
import { isOfStoredWork } from '../context/identity.ts';
import { databaseLimits } from '../database/limits.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Clock } from '../host/clock.ts';
import { InFlight } from '../host/in-flight.ts';
import type { IdempotencyRecord } from './idempotency-record.ts';
import type { RecordKey } from './idempotency-store.ts';
import { workLimits } from './limits.ts';

/** The outcome of a command whose result comes from stored work, until that ends. */
export const resultDeferred = 'answered-later';

/** Why a wait is over: the response is there, it may be, or this process is stopping. */
type Wake = IdempotencyRecord | 'recheck' | 'leave';

/** Lets commands wait for their deferred results, in this process or in another one. */
export class DeferredResults {
	/** Finds the error for a command whose work cannot end without an operator. The feature that runs such work sets it. */
	findFailure: ((call: CallContext) => Promise<FlotillaError | undefined>) | undefined;
	readonly #clock: Clock;
	readonly #everyMs: number;
	readonly #find: (key: RecordKey) => Promise<IdempotencyRecord | undefined>;
	/** Functions that end a wait, by the keys of the records. */
	readonly #waiting = new InFlight<string, Set<(why: Wake, scope?: string) => void>>();

	/** @param isShared Whether other processes may record results without notifying this one. */
	constructor(
		clock: Clock,
		isShared: boolean,
		find: (key: RecordKey) => Promise<IdempotencyRecord | undefined>,
	) {
		this.#clock = clock;
		this.#everyMs = isShared ? databaseLimits.pollIntervalMs : workLimits.resultPollIntervalMs;
		this.#find = find;
	}

	/** Wakes the calls that wait for a result, which is now recorded. With the record, they need not read it. */
	recorded({ scope, key }: RecordKey, record?: IdempotencyRecord): void {
		for (const wake of this.#waiting.get(key) ?? []) wake(record ?? 'recheck', scope);
	}

	/** Lets all callers read their records: an operator may have ended their work. */
	recheckAll(): void {
		for (const wakes of this.#waiting.values()) for (const wake of wakes) wake('recheck');
	}

	/** Releases all callers: this process is stopping, and their work resumes elsewhere or later. */
	leave(): void {
		for (const wakes of this.#waiting.values()) for (const wake of wakes) wake('leave');
	}

	/**
	 * Waits for the final record of a command, or until its caller leaves or its work has failed.
	 *
	 * @param isRetry Whether an earlier call has delegated the command, so that its work may have failed already.
	 */
	async wait(key: RecordKey, call: CallContext, isRetry: boolean): Promise<IdempotencyRecord> {
		// Stored work outlasts the repair, and would only use up its attempts.
		const findFailure = isOfStoredWork(call.origin) ? undefined : this.findFailure;
		for (let mayHaveFailed = isRetry; ; mayHaveFailed = true) {
			using waiting = this.watch(key, call);
			const failure = mayHaveFailed && findFailure ? await findFailure(call) : undefined;
			if (failure !== undefined) throw failure;
			const why = await waiting.changed;
			if (typeof why === 'object') return why;
			const { reason } = call.cancellation;
			const record = reason === undefined ? await this.#find(key) : undefined;
			const isLate = why === 'leave' && record?.outcome === resultDeferred;
			if (record === undefined || isLate) {
				const message = `${call.operation.address} is still running, but its caller has stopped waiting.`;
				const code = reason?.code ?? 'FLOTILLA_UNAVAILABLE';
				throw new FlotillaError(code, message, { effect: 'unknown', cause: reason });
			}
			if (record.outcome !== resultDeferred) return record;
		}
	}

	/** Waits until the record may have changed, or the caller has left. */
	watch(
		{ scope, key }: RecordKey,
		{ cancellation }: Pick<CallContext, 'cancellation'>,
	): Disposable & { readonly changed: Promise<Wake> } {
		const changed = Promise.withResolvers<Wake>();
		const recheck = (): void => changed.resolve('recheck');
		// Another caller may use the same key, and its record is not for this one.
		const wake = (why: Wake, of = scope): void => changed.resolve(of === scope ? why : 'recheck');
		const others = this.#waiting.get(key) ?? new Set();
		this.#waiting.set(key, others.add(wake));
		const timer = this.#clock.setTimer(this.#everyMs, recheck);
		cancellation.subscribe(recheck);
		const stop = (): void => {
			cancellation.unsubscribe(recheck);
			timer.cancel();
			others.delete(wake);
			if (others.size === 0 && this.#waiting.get(key) === others) this.#waiting.delete(key);
		};
		return { changed: changed.promise, [Symbol.dispose]: stop };
	}
}

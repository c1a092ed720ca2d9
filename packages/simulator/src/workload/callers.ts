import { isDeepStrictEqual } from 'node:util';
import { errorTable, isDeclaredError, isFlotillaError, type Principal } from 'flotilla';
import { identityOf } from 'flotilla/internal';
import { keyOf } from '../recording/recorded-service.ts';
import { textOf } from '../recording/recording.ts';
import { type HandlerRun, hasEffect, hasResponded, outermostOf } from '../recording/records.ts';
import { firstValueOf } from './streams.ts';
import type { Target } from './targets.ts';
import type { WorkloadWorld } from './workload-world.ts';

/** A generated call. */
export interface PlannedCall {
	readonly target: Target;
	readonly input: unknown;
	readonly principal: Principal | undefined;
	readonly idempotencyKey: string;
}

export type Outcome =
	| { readonly kind: 'result'; readonly value: unknown }
	| { readonly kind: 'declared'; readonly code: string; readonly data: unknown }
	/** The platform has rejected it for good, or the caller has given up. */
	| { readonly kind: 'rejected'; readonly code: string }
	/** Its saga continues, or it has timed out without any fault. */
	| { readonly kind: 'pending'; readonly code: string };

type Methods = Readonly<Record<string, (input: unknown, options: object) => unknown>>;

const TIMEOUT_MS = 2_000;
const TIMEOUT_MAX_MS = 3_600_000;
/** Each doubles the timeout. */
const ATTEMPTS_AFTER_FAULTS = 5;
const ABORT_WITHIN_MS = 2_000;
const QUERY_RETRIES = 2;
const RETRY_EVERY_MS = 250;
const RETRYABLE: ReadonlySet<number> = new Set([429, 499, 502, 503, 504]);

/** Sends calls like a well-behaved client, and checks the promises of the platform to it. */
export class Callers {
	readonly #host: WorkloadWorld;
	readonly #clients = new Map<string, Methods>();
	/** The commands that have failed with the effect `none`, and were not retried. */
	readonly #withoutEffect: PlannedCall[] = [];
	/** By key, how many attempts of a command may have had an effect. Those in flight count. */
	readonly #mayHaveActed = new Map<string, number>();
	/** The last call of each operation that was given up while its handler seemed to hang. */
	readonly #hanging = new Map<Target, PlannedCall>();

	constructor(host: WorkloadWorld) {
		this.#host = host;
	}

	/**
	 * Calls until there is a response.
	 *
	 * @param mayGiveUp Whether to stop at a first failure that has had no effect. No other call may have its key.
	 */
	async send(call: PlannedCall, mayGiveUp: boolean): Promise<Outcome> {
		const { world } = this.#host;
		const { kind, timeoutMs = TIMEOUT_MS } = call.target.operation;
		for (let attempts = 0, quiet = 0; ; attempts++) {
			const waitMs = Math.min(timeoutMs * 2 ** quiet, TIMEOUT_MAX_MS);
			this.#host.progressed(waitMs);
			try {
				return { kind: 'result', value: await this.#attempt(call, waitMs) };
			} catch (error) {
				if (isDeclaredError(error)) return { kind: 'declared', code: error.code, data: error.data };
				if (!isFlotillaError(error)) throw error;
				const { code, effect } = error;
				if (!isRetryable(code)) return { kind: 'rejected', code };
				if (kind === 'query' && attempts >= QUERY_RETRIES)
					return this.#giveUp(call, { kind: 'rejected', code });
				if (mayGiveUp && attempts === 0 && effect === 'none') {
					this.#withoutEffect.push(call);
					return { kind: 'rejected', code };
				}
				if (this.#host.isHealed()) quiet++;
				if (this.#hasSaga(call)) return { kind: 'pending', code };
				if (quiet >= ATTEMPTS_AFTER_FAULTS) return this.#giveUp(call, { kind: 'pending', code });
			}
			await world.sleep(RETRY_EVERY_MS * (0.5 + world.random.next()));
		}
	}

	/** Fails the run if two calls with the same key have got different responses. */
	compare(call: PlannedCall, first: Outcome, second: Outcome): void {
		const { address, idempotent } = call.target.operation;
		const areResponses = [first, second].every(
			({ kind }) => kind === 'result' || kind === 'declared',
		);
		// A schema may add functions to a response, which differ in each.
		const isSame = isDeepStrictEqual(first, second) || describe(first) === describe(second);
		if (idempotent || !areResponses || isSame) return;
		this.#host.fail('always', `a repeated key of ${address} gets the same response`, {
			message: `${address} ${textOf(call.input)} got ${describe(first)}, and with the same key ${describe(second)}`,
			runs: this.#runsOf(call),
		});
	}

	/** Fails the run if a call has left writes although its error had the effect `none`. */
	checkEffects(): void {
		for (const call of this.#withoutEffect) this.#checkEffect(call);
	}

	#checkEffect(call: PlannedCall): void {
		const runs = this.#runsOf(call);
		if (!runs.some(({ transactions }) => transactions.some(hasEffect))) return;
		const { address } = call.target.operation;
		this.#host.fail('always', `a failure of ${address} with the effect 'none' leaves no writes`, {
			message: `${address} ${textOf(call.input)} failed with the effect 'none', but has committed`,
			runs,
		});
	}

	/** Checks a command at once if all attempts with its key have had the effect `none`. A retry would hide its writes. */
	async #checkingEffect(call: PlannedCall, attempt: unknown): Promise<unknown> {
		const key = runKeyOf(call);
		const counts = this.#mayHaveActed;
		counts.set(key, (counts.get(key) ?? 0) + 1);
		try {
			return await attempt;
		} catch (error) {
			if (isFlotillaError(error) && error.effect === 'none') {
				counts.set(key, (counts.get(key) ?? 0) - 1);
				if (counts.get(key) === 0) this.#checkEffect(call);
			}
			throw error;
		}
	}

	/**
	 * Repeats the calls whose handlers seemed to hang, and fails the run if one still does. Call it after the faults.
	 *
	 * @returns Whether it may have made a call.
	 */
	async checkTimeouts(): Promise<boolean> {
		for (const call of this.#hanging.values()) await this.#checkTimeout(call);
		return this.#hanging.size > 0;
	}

	async #checkTimeout(call: PlannedCall): Promise<void> {
		const { world, settleMs, recording } = this.#host;
		const { address, timeoutMs = 0 } = call.target.operation;
		const suspect = this.#hangingRunOf(call);
		if (suspect === undefined) return;
		const innerMs = suspect.operation?.timeoutMs ?? 0;
		const waitMs = Math.min(Math.max(timeoutMs, innerMs, settleMs), TIMEOUT_MAX_MS);
		const earlier = recording.runs.filter(({ end }) => end === undefined);
		this.#host.progressed(waitMs + ABORT_WITHIN_MS);
		const hasTimedOut = await this.#attempt(call, waitMs).then(
			() => false,
			(error) => isFlotillaError(error, 'FLOTILLA_DEADLINE_EXCEEDED'),
		);
		if (!hasTimedOut) return;
		await world.sleep(ABORT_WITHIN_MS);
		const run = this.#hangingRunOf(call);
		// It may be queued behind the earlier attempts.
		if (run === undefined || earlier.some(({ name, end }) => name === run.name && end)) return;
		this.#host.fail('eventually', `${run.name} responds`, {
			message: [
				`${address} ${textOf(call.input ?? {})} got no response in ${waitMs} ms without faults, and ${run.name} has not returned.`,
				'Look for a promise that never settles. If it is only slow, raise its `timeoutMs`. If it waits on purpose, end it when `call.signal` aborts.',
			].join('\n'),
			runs: [run],
		});
	}

	#giveUp(call: PlannedCall, outcome: Outcome): Outcome {
		if (this.#hangingRunOf(call) !== undefined) this.#hanging.set(call.target, call);
		return outcome;
	}

	#hangingRunOf(call: PlannedCall): HandlerRun | undefined {
		const { kind, address } = call.target.operation;
		const commandKey = runKeyOf(call);
		// Each attempt of a query has its own key.
		const isOwn = (run: HandlerRun): boolean =>
			kind === 'command'
				? run.key === commandKey
				: run.address === address && !run.cause && !hasResponded(run);
		const last = this.#host.recording.runs.findLast(isOwn);
		return last && innermostOpen(last);
	}

	async #attempt(call: PlannedCall, timeoutMs: number): Promise<unknown> {
		const { target, input, principal, idempotencyKey } = call;
		const { world } = this.#host;
		const { service, name, kind, streaming } = target.operation;
		const client = this.#clients.getOrInsertComputed(
			textOf([service, principal]),
			() => world.client(target.contract, { principal }) as unknown as Methods,
		);
		const options = {
			timeoutMs,
			...(kind === 'command' && { idempotencyKey }),
		};
		if (kind === 'command') return this.#checkingEffect(call, client[name]?.(input, options));
		if (!streaming) return client[name]?.(input, options);
		return firstValueOf((signal) => client[name]?.(input, { signal }), world);
	}

	#hasSaga(call: PlannedCall): boolean {
		const { address } = call.target.operation;
		const traces = new Set(this.#runsOf(call).map(({ traceId }) => traceId));
		return this.#host.recording.runs.some(
			(run) => run.isSaga && run.address === address && traces.has(run.traceId),
		);
	}

	#runsOf(call: PlannedCall): readonly HandlerRun[] {
		const key = runKeyOf(call);
		return this.#host.recording.runs.filter((run) => outermostOf(run).key === key);
	}
}

/** The `key` of the runs of a command. */
export function runKeyOf({ target, principal, idempotencyKey }: PlannedCall): string {
	return keyOf(target.operation.address, principal && identityOf(principal), idempotencyKey);
}

/** Whether a fault may have caused an error. */
export function isRetryable(code: string): boolean {
	const { status = 0 } = errorTable[code as keyof typeof errorTable] ?? {};
	return RETRYABLE.has(status) || code === 'FLOTILLA_COMMIT_UNKNOWN';
}

/** The run itself, or one that it has called, if that has not ended. A saga may wait for any time. */
function innermostOpen(run: HandlerRun): HandlerRun | undefined {
	if (run.isSaga || run.isDelegated) return undefined;
	const called = run.actions.flatMap(({ kind, effects }) =>
		kind === 'call' ? effects.slice(-1) : [],
	);
	return called.flatMap((one) => innermostOpen(one) ?? [])[0] ?? (run.end ? undefined : run);
}

function describe(outcome: Outcome): string {
	if (outcome.kind === 'result') return textOf(outcome.value);
	const hasData = outcome.kind === 'declared' && outcome.data !== undefined;
	return hasData ? `'${outcome.code}' ${textOf(outcome.data)}` : `'${outcome.code}'`;
}

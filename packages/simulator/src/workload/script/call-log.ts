import {
	type HandlerRun,
	hasCommitted,
	hasResponded,
	type RecordedTransaction,
	tablesIn,
} from '../../recording/records.ts';
import type { Exchange } from '../../scenario/call-monitor.ts';
import type { Aliases } from '../aliases.ts';
import { type Callers, type Outcome, type PlannedCall, runKeyOf } from '../callers.ts';
import { shortNameOf } from '../targets.ts';
import type { WorkloadWorld } from '../workload-world.ts';
import { Links } from './links.ts';
import type { CallLink, PreemptionPoint, ScriptedCall } from './script.ts';

/** A read of a handler, with whose next write a call races. */
export interface RacedRead {
	readonly run: HandlerRun;
	readonly read: RecordedTransaction;
}

/** The reason why a call is sent before its turn. */
export interface Trigger {
	readonly rivalOf?: RacedRead | undefined;
	readonly preempts?: PreemptionPoint;
}

interface SendOptions extends Trigger {
	/** Default: the next number. */
	readonly id?: number;
	/** See `Callers.send`. */
	readonly mayGiveUp?: boolean;
}

interface LoggedCall extends SendOptions {
	readonly id: number;
	readonly call: PlannedCall;
	readonly startMs: number;
	readonly skippedMs: number;
	endMs?: number | undefined;
	output?: unknown;
	response?: string | undefined;
}

/** The end of the first handler that a skip of time has made due. */
interface WakeUp {
	readonly atMs: number;
	readonly skippedMs: number;
}

/** A handler that has run on behalf of a call, after time was skipped. */
interface DelayedRun {
	readonly handler: string;
	readonly call: number;
	readonly endMs: number;
}

/** Sends the calls of users, and keeps them for a script. */
export class CallLog {
	/** The calls that the scenario has made before, by the `call` of a link. */
	readonly setup: ReadonlyMap<CallLink['call'], Exchange>;
	readonly #host: WorkloadWorld;
	readonly #callers: Callers;
	readonly #aliases: Aliases;
	readonly #calls: LoggedCall[] = [];

	constructor(host: WorkloadWorld, callers: Callers, aliases: Aliases) {
		this.#host = host;
		this.#callers = callers;
		this.#aliases = aliases;
		this.setup = named(host.earlier);
	}

	/** The results so far, by the `call` of a link. */
	get outputs(): ReadonlyMap<CallLink['call'], unknown> {
		return new Map([
			...[...this.setup].map(([name, { output }]) => [name, output] as const),
			...this.#calls.map(({ id, output }) => [id, output] as const),
		]);
	}

	async send(call: PlannedCall, options: SendOptions): Promise<Outcome> {
		const { world, skippedMs } = this.#host;
		const times = { startMs: world.nowMs(), skippedMs: skippedMs() };
		const logged: LoggedCall = { id: this.#calls.length + 1, ...options, call, ...times };
		this.#calls.push(logged);
		const outcome = await this.#callers.send(call, options.mayGiveUp ?? false);
		logged.endMs = world.nowMs();
		if (outcome.kind === 'result') logged.output = outcome.value;
		logged.response = responseOf(outcome);
		return outcome;
	}

	/** The ids of the calls that may have begun the trace of a run. There are none for a schedule. */
	callsBehind(run: HandlerRun): readonly number[] {
		const { traceId } = run.projection?.emitter ?? run;
		const first = this.#host.recording.runs.find((one) => one.traceId === traceId) ?? run;
		return this.#calls.filter((logged) => isAttemptOf(logged, first)).map(({ id }) => id);
	}

	scripted(): readonly ScriptedCall[] {
		const links = new Links(this.#aliases.names);
		for (const [name, { operation, input, output }] of this.setup) {
			links.requested(operation, { input });
			links.responded(name, operation, output);
		}
		const inFlight = new Set<LoggedCall>();
		const wakeUps = this.#wakeUps();
		const delayed = this.#delayedRuns();
		const calls = this.#calls.map((logged) => {
			for (const other of inFlight) {
				if ((other.endMs ?? Infinity) > logged.startMs) continue;
				inFlight.delete(other);
				links.responded(other.id, other.call.target.operation, other.output);
			}
			inFlight.add(logged);
			const call = this.#unlinked(logged, wakeUps);
			const own = links.requested(logged.call.target.operation, call);
			if (own.length === 0) return call;
			const afterHandlers = lastOfEach(delayed, own, call.startMs);
			return { ...call, ...(afterHandlers.length > 0 && { afterHandlers }), links: own };
		});
		return calls.sort((left, right) => left.startMs - right.startMs);
	}

	#wakeUps(): readonly WakeUp[] {
		const { runs, skips } = this.#host.recording;
		let skippedMs = 0;
		return skips.items.flatMap((skip, index, all) => {
			skippedMs += skip.ms;
			const untilMs = all[index + 1]?.atMs ?? Infinity;
			const later = this.#calls.filter(({ startMs }) => startMs >= skip.atMs).map(({ id }) => id);
			const first = runs.find(
				(run) =>
					(run.kind === 'command' || run.kind === 'step') &&
					run.startMs >= skip.atMs &&
					run.startMs < untilMs &&
					hasResponded(run) &&
					!this.callsBehind(run).some((id) => later.includes(id)),
			);
			return first?.end === undefined ? [] : { atMs: first.end.atMs, skippedMs };
		});
	}

	#delayedRuns(): readonly DelayedRun[] {
		const { runs, skips } = this.#host.recording;
		const skipsMs = skips.items.filter(({ ms }) => ms > 0).map(({ atMs }) => atMs);
		return runs
			.filter((run) => (run.kind === 'command' || run.kind === 'step') && hasResponded(run))
			.filter((run) => run.cause?.kind !== 'call' && run.startMs >= Number(skipsMs[0]))
			.flatMap((run) => {
				const [call] = this.callsBehind(run);
				const sentMs = this.#calls.find(({ id }) => id === call)?.startMs ?? Infinity;
				const isDelayed = skipsMs.some((atMs) => sentMs < atMs && atMs <= run.startMs);
				return isDelayed
					? { handler: run.name, call: Number(call), endMs: Number(run.end?.atMs) }
					: [];
			});
	}

	#unlinked(logged: LoggedCall, wakeUps: readonly WakeUp[]): ScriptedCall {
		const { id, response, skippedMs, mayGiveUp, rivalOf, preempts } = logged;
		// Faults may have delayed it until long after later calls.
		const run = this.#host.recording.runs.find(
			(one) => isAttemptOf(logged, one) && isDuring(logged, one) && decidesCall(one),
		);
		const { startMs } = run ?? logged;
		const endMs = run && hasResponded(run) ? run.end?.atMs : logged.endMs;
		const { target, input, principal, idempotencyKey } = logged.call;
		const [call] = rivalOf ? this.callsBehind(rivalOf.run) : [];
		const wakeUp = wakeUps.findLast(({ atMs }) => atMs <= startMs);
		return {
			id,
			operation: shortNameOf(target.operation),
			...(input !== undefined && { input }),
			...(principal && { principal }),
			idempotencyKey,
			startMs: rounded(startMs),
			...(endMs !== undefined && { endMs: rounded(endMs) }),
			...(response !== undefined && { response }),
			...(skippedMs > 0 && { skippedMs }),
			...(wakeUp && { afterTimersMs: rounded(wakeUp.atMs + wakeUp.skippedMs) }),
			...(mayGiveUp && { mayGiveUp }),
			...(preempts && { preempts }),
			...(rivalOf && {
				rivalOf: {
					handler: rivalOf.run.name,
					atMs: rounded(logged.startMs),
					...(call && { call }),
					tables: tablesIn(rivalOf.read),
				},
			}),
		};
	}
}

/** Returns, for each linked call, its last handler that had ended by some time. */
function lastOfEach(
	delayed: readonly DelayedRun[],
	links: readonly CallLink[],
	untilMs: number,
): NonNullable<ScriptedCall['afterHandlers']> {
	return [...new Set(links.map(({ call }) => call))].flatMap((linked) => {
		const last = delayed.findLast(({ call, endMs }) => call === linked && endMs <= untilMs);
		return last === undefined ? [] : { handler: last.handler, call: last.call };
	});
}

/** Numbers the calls of each operation, so that a new call of another one changes no name. */
function named(exchanges: readonly Exchange[]): ReadonlyMap<string, Exchange> {
	const counts = new Map<string, number>();
	return new Map(
		exchanges.map((exchange) => {
			const operation = shortNameOf(exchange.operation);
			counts.set(operation, (counts.get(operation) ?? 0) + 1);
			return [`${operation}#${counts.get(operation)}`, exchange];
		}),
	);
}

function isAttemptOf(logged: LoggedCall, run: HandlerRun): boolean {
	if (run.address !== logged.call.target.operation.address || run.cause !== undefined) return false;
	// Each attempt of a query has its own key.
	return run.kind === 'query' ? isDuring(logged, run) : run.key === runKeyOf(logged.call);
}

function responseOf(outcome: Outcome): string | undefined {
	if (outcome.kind === 'result') return 'ok';
	return outcome.kind === 'declared' ? outcome.code : undefined;
}

function decidesCall(run: HandlerRun): boolean {
	return run.isDelegated || run.actions.length > 0 || hasCommitted(run) || hasResponded(run);
}

function isDuring({ startMs, endMs = Infinity }: LoggedCall, run: HandlerRun): boolean {
	return startMs <= run.startMs && run.startMs <= endMs;
}

function rounded(ms: number): number {
	return Math.round(ms * 10) / 10;
}

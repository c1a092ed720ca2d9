import { areScriptedCalls, type ScriptedCall } from '../workload/script/script.ts';

/** A call of a reference run. Unlike a `ScriptedCall`, it has no times. */
export type ReferenceCall = Pick<
	ScriptedCall,
	'id' | 'operation' | 'input' | 'principal' | 'idempotencyKey' | 'links'
>;

/** Time passes until the next timer of a command is due: a delayed job, a schedule or a waiting saga. */
export interface TimerRequest {
	/** Such as `orders/expire`. */
	readonly timer: string;
}

/** Something that begins work in an app. */
export type ReferenceRequest = ReferenceCall | TimerRequest;

/** Requests for which an oracle fails. It is plain JSON. A replay tries all their schedules, so it outlives changes of the handlers. */
export interface Counterexample {
	/** They run one at a time, and make the data. */
	readonly setup: readonly ReferenceRequest[];
	/** Two that race; or one that crashes or is rejected; or none, if the probes depend on the memory of the process. */
	readonly requests: readonly ReferenceRequest[];
	/** The later calls whose responses show the difference. */
	readonly probes: readonly ReferenceCall[];
}

/** The result of the oracles in one run. */
export interface OracleReport {
	/** The number of executions, each from a restored state. */
	readonly schedules: number;
	/** The first that the search has found. It fails a run that gets it as its option `oracles`. */
	readonly counterexample: Counterexample | undefined;
	/** The requests whose difference no later call has shown, or the platform allows, such as `orders.cancel with orders.place`. */
	readonly hints: readonly string[];
	/** The commands and subscribers that have had no effect in any compared schedule. */
	readonly unchecked: readonly string[];
}

export function isCall(request: ReferenceRequest): request is ReferenceCall {
	return !('timer' in request);
}

/** Such as `orders.place` or `the timer of orders/expire`. */
export function nameOfRequest(request: ReferenceRequest): string {
	return isCall(request) ? request.operation : `the timer of ${request.timer}`;
}

/** The same for calls that differ only in their ids and keys. */
export function questionOf({ operation, input, principal }: ReferenceCall): string {
	return JSON.stringify([operation, input, principal]);
}

/** Whether a value, such as a part of a file that somebody has edited, has the shape of a counterexample. */
export function isCounterexample(value: unknown): value is Counterexample {
	const { setup, requests, probes } = (value ?? {}) as Partial<Counterexample>;
	if (!Array.isArray(setup) || !Array.isArray(requests) || !Array.isArray(probes)) return false;
	const calls = [...setup, ...requests].filter((one) => typeof one?.timer !== 'string');
	const timed = [...calls, ...probes].map((call) => ({ ...call, startMs: 0 }));
	return requests.length <= 2 && areScriptedCalls(timed);
}

import type { Principal } from 'flotilla';

/** A call that a generated workload has made. It is plain JSON, and a run can repeat it without the generator. */
export interface ScriptedCall {
	/** Its number in the run that generated it, from 1. */
	readonly id: number;
	/** Such as `orders.place`. */
	readonly operation: string;
	readonly input?: unknown;
	readonly principal?: Principal;
	readonly idempotencyKey: string;
	/** When its handler began, in virtual time. A replay keeps the order and the overlaps of calls, and shortens the gaps between them. */
	readonly startMs: number;
	/** Absent if the run ended first. */
	readonly endMs?: number;
	/** `ok`, or the code of its declared error. Absent if it got neither. A replay does not depend on it. */
	readonly response?: string;
	/** How far the wall clocks had skipped ahead. Absent for 0. */
	readonly skippedMs?: number;
	/** When skipped time had last made a timer or a schedule run, in virtual time plus the skips. A replay lets those run first. */
	readonly afterTimersMs?: number;
	/** For the calls in its `links`: the last job or step that a timer had begun on their behalf. A replay waits for it, however long its delay is by now. */
	readonly afterHandlers?: readonly { readonly handler: string; readonly call: number }[];
	/** Present if it is not retried after a failure without an effect. */
	readonly mayGiveUp?: true;
	/** The ids that it has taken from earlier responses. A replay takes them from its own. */
	readonly links?: readonly CallLink[];
	/** Present if it was sent just after this handler had read, on behalf of that call if there was one. */
	readonly rivalOf?: {
		readonly handler: string;
		readonly atMs: number;
		readonly call?: number;
		/** The tables of that read. A replay lets the handler's reads of other tables pass. */
		readonly tables?: readonly string[];
	};
	/** Present if it runs while other work is paused. At most one call has it, and no third call overlaps it. */
	readonly preempts?: PreemptionPoint;
}

/** Where the work of a call or a handler is paused. That work includes its own calls, jobs and sagas. */
export interface PreemptionPoint {
	/** The `id` of the call on whose behalf it runs. Default: any. */
	readonly call?: number;
	/** Such as `orders@1/expire`. Default: the handler of that call. */
	readonly handler?: string;
	/** The kind of transaction that it is about to begin. Those of the platform count, such as for a lock or a saga's journal. */
	readonly before: 'read' | 'write';
	/** The place of that transaction among those of its kind, from 1. */
	readonly number: number;
	/** Whether it continues after the rival's first commit, or after its response and the work that follows at once. */
	readonly until: 'commit' | 'end';
}

/** Says that a value in a call comes from an earlier response. */
export interface CallLink {
	/** The path in the call, such as `['input', 'orderId']` or `['principal', 'subject']`. */
	readonly to: readonly string[];
	/** The `id` of the earlier call. One of the scenario itself has a name: `orders.place#1` is its first of that operation. */
	readonly call: number | string;
	/** The path in its response. */
	readonly from: readonly string[];
}

/** The calls of a generated workload. */
export interface Script {
	/** In the order of their start. */
	readonly calls: readonly ScriptedCall[];
	/** For each failure and warning, by `KIND: NAME`: growing sets of the ids of calls that may suffice for it. */
	readonly slices: Readonly<Record<string, readonly (readonly number[])[]>>;
}

/** Whether a value, such as a part of a file that somebody has edited, has the shape of calls. */
export function areScriptedCalls(value: unknown): value is readonly ScriptedCall[] {
	if (!Array.isArray(value) || !value.every(isCall)) return false;
	if (value.filter(({ preempts }) => preempts).length > 1) return false;
	return new Set(value.map(({ id }) => id)).size === value.length;
}

function isCall(call: Partial<ScriptedCall> | null): boolean {
	const {
		id,
		operation,
		principal,
		idempotencyKey,
		startMs,
		endMs = 0,
		skippedMs = 0,
		afterTimersMs = 0,
		afterHandlers = [],
		links = [],
		rivalOf,
		preempts,
	} = call ?? {};
	return (
		[id, startMs, endMs, skippedMs, afterTimersMs].every(Number.isFinite) &&
		[operation, idempotencyKey].every((text) => typeof text === 'string') &&
		(principal === undefined || isPrincipal(principal)) &&
		(rivalOf === undefined || typeof rivalOf?.handler === 'string') &&
		Array.isArray(rivalOf?.tables ?? []) &&
		(preempts === undefined || isPreemptionPoint(preempts)) &&
		Array.isArray(afterHandlers) &&
		afterHandlers.every((one) => typeof one?.handler === 'string') &&
		Array.isArray(links) &&
		afterHandlers.length <= links.length &&
		links.every((link) => Array.isArray(link?.to) && Array.isArray(link.from))
	);
}

/** Whether a value has the required members of a `Principal`. Its subject may be empty, for a link to fill. */
export function isPrincipal(principal: Partial<Principal> | null): boolean {
	const { subject, issuer, scopes } = principal ?? {};
	return typeof subject === 'string' && Boolean(issuer) && Array.isArray(scopes);
}

function isPreemptionPoint(point: Partial<PreemptionPoint> | null): boolean {
	const { call = 0, handler = '', before, number = 0, until } = point ?? {};
	return (
		[call, number].every(Number.isInteger) &&
		number > 0 &&
		(before === 'read' || before === 'write') &&
		typeof handler === 'string' &&
		(until === 'commit' || until === 'end')
	);
}

/** Saved calls outlive the version of their contract. */
export function isSameHandler(saved: string, current: string): boolean {
	return withoutVersion(saved) === withoutVersion(current);
}

export function withoutVersion(address: string): string {
	return address.replace(/@\d+/, '');
}

/** Whether a value survives as JSON. The examples of a scenario may have dates or bytes. */
export function isJson(value: unknown): boolean {
	if (typeof value === 'number') return Number.isFinite(value);
	if (typeof value !== 'object') return ['string', 'boolean', 'undefined'].includes(typeof value);
	if (value === null) return true;
	const isPlain =
		Array.isArray(value) || [Object.prototype, null].includes(Object.getPrototypeOf(value));
	return isPlain && Object.values(value).every(isJson);
}

import type { Consistency } from '../../context/consistency.ts';
import type { FlotillaError } from '../../errors/flotilla-error.ts';
import type { ClientConnection } from '../client-connection.ts';
import { transportLimits } from '../limits.ts';
import { type CallEnd, CircuitBreaker } from '../resilience/circuit-breaker.ts';
import { RecentLatency } from '../resilience/recent-latency.ts';
import type { Link } from './links.ts';

/** The assumed latency of an instance that has not responded yet. One call finds out, and others go elsewhere. */
const UNKNOWN_LATENCY_MS = 1_000;

/** An instance that has just shed a call counts as this slow. That fades quickly, because it may soon have room again. */
const OVERLOAD_LATENCY_MS = 1_000;
const OVERLOAD_FADE_MS = 250;

/** An instance that has been silent for this long, or counts as this slow because it has shed a call, is in trouble. */
const TROUBLE_MS = 500;

/** The properties of a call that decide where it goes. */
export interface CallKind {
	readonly consistency: Consistency;
	readonly operation?: { readonly address: string };
}

/** The requests of operators, health checks and features. */
export const platformCall: CallKind = { consistency: 'strong' };

/** The recent calls to one instance at one level of consistency. Commands are `strong`. */
class CallRecord {
	/** The delay of its probes does not grow: one call a second harms no instance, and each second more prolongs an outage. */
	readonly breaker: CircuitBreaker = new CircuitBreaker(transportLimits.breakerOpenMinMs);
	/** The last failure that counted for the breaker. */
	failure: FlotillaError | undefined;
	/** The addresses of the operations that have failed for lack of their database. */
	readonly needDatabase: Set<string | undefined> = new Set();
	readonly latency: RecentLatency = new RecentLatency();
	isMeasured = false;
	callsInFlight = 0;
	/** The time of the last response, or of the first call since then. */
	silentSinceMs = 0;
	overloadedAtMs: number = Number.NEGATIVE_INFINITY;
}

/** One service on one instance, with its recent record as a callee. */
export class Target {
	readonly link: Link;
	/** Beside a standby, weak reads stay fast while the primary is distant or unreachable. So each level has its own record. */
	readonly records: Readonly<Record<Consistency, CallRecord>> = {
		strong: new CallRecord(),
		causal: new CallRecord(),
		eventual: new CallRecord(),
	};
	readonly #service: string;

	constructor(service: string, link: Link) {
		this.#service = service;
		this.link = link;
	}

	/** `10.0.0.4:7400` */
	get address(): string {
		const { host, port } = this.link.endpoint;
		return `${host}:${port}`;
	}

	/** The connection while it accepts requests for the service. */
	get connection(): ClientConnection | undefined {
		const { connection } = this.link;
		return connection?.serves.has(this.#service) === true ? connection : undefined;
	}

	/** The record to show: one whose breaker is not closed, if there is any. */
	get worstRecord(): CallRecord {
		const { records } = this;
		return (
			Object.values(records).find(({ breaker }) => breaker.state !== 'closed') ?? records.strong
		);
	}

	/** The cost of a call here, to compare with others; `undefined` if none should come here. */
	costAt(nowMs: number, level: Consistency): number | undefined {
		const { connection } = this;
		const record = this.records[level];
		if (connection === undefined || !record.breaker.allows(nowMs)) return undefined;
		if (connection.stallWatch.isStalled) return undefined;
		const { inFlight } = connection;
		const overloadMs = overloadLatencyOf(record, nowMs);
		if (!record.isMeasured) {
			const unknown = inFlight * latencyCost(UNKNOWN_LATENCY_MS);
			return overloadMs === 0 ? unknown : unknown + latencyCost(overloadMs);
		}
		const ageMs = nowMs - this.link.connectedAtMs;
		const start = Math.min(1, Math.max(0.1, ageMs / transportLimits.slowStartMs));
		// A call that waits takes at least that long. So an instance that lost its power gets hardly any others.
		const silentMs = record.callsInFlight === 0 ? 0 : nowMs - record.silentSinceMs;
		const latencyMs = Math.max(record.latency.at(nowMs), silentMs, overloadMs);
		return (latencyCost(latencyMs) * (inFlight + 1)) / start;
	}

	isInTrouble(nowMs: number, level: Consistency): boolean {
		const record = this.records[level];
		const isSilent = record.callsInFlight > 0 && nowMs - record.silentSinceMs >= TROUBLE_MS;
		return isSilent || overloadLatencyOf(record, nowMs) >= TROUBLE_MS;
	}

	/** Whether a call may come here although its breaker is open, because the cause does not concern it. */
	isWorthTrying({ consistency, operation }: CallKind): boolean {
		const { failure, needDatabase, breaker } = this.records[consistency];
		if (this.connection === undefined || failure === undefined) return false;
		// A member without a majority fails fast by itself, and still serves CRDTs.
		if (failure.details.lacksMajority) return true;
		if (failure.code === 'FLOTILLA_DATABASE_UNAVAILABLE' && !needDatabase.has(operation?.address))
			return breaker.state !== 'closed';
		const serves = (weak: CallRecord) => weak.isMeasured && weak.breaker.state === 'closed';
		return operation === undefined && [this.records.causal, this.records.eventual].some(serves);
	}

	/** Records that the instance has shed a call. Its quick rejections must not make it look idle. */
	recordOverload(nowMs: number, level: Consistency): void {
		this.records[level].overloadedAtMs = nowMs;
	}

	/** Records a call that begins now. Returns a function for its end. */
	begin(
		nowMs: number,
		{ consistency, operation }: CallKind = platformCall,
	): (end: CallEnd, endedMs: number, error?: FlotillaError) => void {
		const record = this.records[consistency];
		const period = record.breaker.begin(nowMs);
		if (record.callsInFlight++ === 0) record.silentSinceMs = nowMs;
		return (end, endedMs, error) => {
			record.callsInFlight--;
			if (end === 'failed') record.failure = error;
			if (error?.code === 'FLOTILLA_DATABASE_UNAVAILABLE')
				record.needDatabase.add(operation?.address);
			if (end === 'succeeded') record.silentSinceMs = endedMs;
			// An error shows only that a response takes at least that long. A quick one must not attract calls.
			const tookMs = endedMs - nowMs;
			if (error === undefined ? end === 'succeeded' : tookMs > record.latency.at(endedMs)) {
				record.isMeasured = true;
				record.latency.record(tookMs, endedMs);
			}
			record.breaker.end(period, end, endedMs);
		};
	}
}

function overloadLatencyOf({ overloadedAtMs }: CallRecord, nowMs: number): number {
	const fades = (nowMs - overloadedAtMs) / OVERLOAD_FADE_MS;
	return fades > 10 ? 0 : OVERLOAD_LATENCY_MS * Math.exp(-fades);
}

/**
 * Latency weighs more than the number of calls, because an instance works on many at once: one with ten calls of 5 ms
 * responds sooner than an idle one of 50 ms. Differences below a millisecond are noise.
 */
function latencyCost(latencyMs: number): number {
	return (latencyMs + 1) * Math.sqrt(latencyMs + 1);
}

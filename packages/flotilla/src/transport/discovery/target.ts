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

/** One service on one instance, with its recent record as a callee. */
export class Target {
	readonly link: Link;
	/** The delay of its probes does not grow: one call a second harms no instance, and each second more prolongs an outage. */
	readonly breaker: CircuitBreaker = new CircuitBreaker(transportLimits.breakerOpenMinMs);
	/** The last failure that counted for the breaker. */
	failure: FlotillaError | undefined;
	readonly #service: string;
	readonly #latency = new RecentLatency();
	#isMeasured = false;
	#callsInFlight = 0;
	/** The time of the last response, or of the first call since then. */
	#silentSinceMs = 0;
	#overloadedAtMs = Number.NEGATIVE_INFINITY;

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

	/** The cost of a call here, to compare with others; `undefined` if none should come here. */
	costAt(nowMs: number): number | undefined {
		const { connection } = this;
		if (connection === undefined || !this.breaker.allows(nowMs)) return undefined;
		if (connection.stallWatch.isStalled) return undefined;
		const { inFlight } = connection;
		const overloadMs = this.#overloadLatencyAt(nowMs);
		if (!this.#isMeasured) {
			const unknown = inFlight * latencyCost(UNKNOWN_LATENCY_MS);
			return overloadMs === 0 ? unknown : unknown + latencyCost(overloadMs);
		}
		const ageMs = nowMs - this.link.connectedAtMs;
		const start = Math.min(1, Math.max(0.1, ageMs / transportLimits.slowStartMs));
		// A call that waits takes at least that long. So an instance that lost its power gets hardly any others.
		const silentMs = this.#callsInFlight === 0 ? 0 : nowMs - this.#silentSinceMs;
		const latencyMs = Math.max(this.#latency.at(nowMs), silentMs, overloadMs);
		return (latencyCost(latencyMs) * (inFlight + 1)) / start;
	}

	/** Records that the instance has shed a call. Its quick rejections must not make it look idle. */
	recordOverload(nowMs: number): void {
		this.#overloadedAtMs = nowMs;
	}

	#overloadLatencyAt(nowMs: number): number {
		const fades = (nowMs - this.#overloadedAtMs) / OVERLOAD_FADE_MS;
		return fades > 10 ? 0 : OVERLOAD_LATENCY_MS * Math.exp(-fades);
	}

	/** Records a call that begins now. Returns a function for its end. */
	begin(nowMs: number): (end: CallEnd, endedMs: number, error?: FlotillaError) => void {
		const period = this.breaker.begin(nowMs);
		if (this.#callsInFlight++ === 0) this.#silentSinceMs = nowMs;
		return (end, endedMs, error) => {
			this.#callsInFlight--;
			if (end === 'failed') this.failure = error;
			if (end === 'succeeded') this.#silentSinceMs = endedMs;
			// An error shows only that a response takes at least that long. A quick one must not attract calls.
			const tookMs = endedMs - nowMs;
			if (error === undefined ? end === 'succeeded' : tookMs > this.#latency.at(endedMs)) {
				this.#isMeasured = true;
				this.#latency.record(tookMs, endedMs);
			}
			this.breaker.end(period, end, endedMs);
		};
	}
}

/**
 * Latency weighs more than the number of calls, because an instance works on many at once: one with ten calls of 5 ms
 * responds sooner than an idle one of 50 ms. Differences below a millisecond are noise.
 */
function latencyCost(latencyMs: number): number {
	return (latencyMs + 1) * Math.sqrt(latencyMs + 1);
}

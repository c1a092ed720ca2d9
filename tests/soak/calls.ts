import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Sample } from '../../packages/cli/src/load/steady-load.ts';
import type { Fleet, Gateway } from './fleet.ts';
import { BREAKERS_CLOSE_MS, classOf, latencyBoundsMs } from './promises.ts';

/** A call that has no response after this time is abandoned. */
const PATIENCE_MS = 120_000;
const AGAIN_MS = 1_000;

/** The errors of a call whose database is unavailable. */
const OF_DATABASE =
	/FLOTILLA_(DATABASE_UNAVAILABLE|COMMIT_UNKNOWN|ATOMIC_ABORTED|PROJECTION_BEHIND|DEADLINE_EXCEEDED)/;
/** The error of a call that open circuit breakers reject. */
const OF_BREAKERS = /FLOTILLA_UNAVAILABLE/;
/** The error of a call that is shed, because all clients repeat their calls at once. */
const OF_BACKLOG = /FLOTILLA_OVERLOADED/;
/** The error of a customer who has repeated a sign-in too often. */
const OF_ATTEMPTS = /FLOTILLA_RATE_LIMITED: There were too many attempts/;
/** The errors of a client whose gateway is gone. */
const OF_GATEWAY = /FLOTILLA_CONNECTION_LOST|fetch failed|terminated|^1[34] (UNAVAILABLE|INTERNAL)/;
/** The errors of a stream whose gateway or instance is gone. */
const OF_STREAM = /FLOTILLA_(CONNECTION_LOST|UNAVAILABLE)/;

/** Sends a request once. All attempts of a call get the same idempotency key. */
type Attempt<T> = (gateway: Gateway, idempotencyKey: string, hasBegun: () => void) => Promise<T>;

/** Sends calls to the gateways in turn, and checks each attempt that fails. */
export class Calls {
	/** By kind of call. A latency includes all attempts. */
	readonly samples = new Map<string, Sample[]>();
	/** By class, without the calls that met an outage of the only database or a freeze of their gateway. */
	readonly checked: Record<keyof typeof latencyBoundsMs, Sample[]> = { direct: [], waiting: [] };
	/** The failed attempts that had an excuse, by excuse. */
	readonly excused = new Map<string, number>();
	readonly #fleet: Fleet;
	/** When each call in flight becomes late. */
	readonly #inFlight = new Set<{ readonly lateAtMs: number }>();
	#troubledAtMs = 0;
	#turn = 0;

	constructor(fleet: Fleet) {
		this.#fleet = fleet;
	}

	/** The last moment at which an attempt failed, or a call was in flight for longer than the bound of its class. */
	get troubledAtMs(): number {
		const nowMs = performance.now();
		const isLate = this.#inFlight.values().some(({ lateAtMs }) => lateAtMs < nowMs);
		return isLate ? nowMs : this.#troubledAtMs;
	}

	async send<T>(kind: string, attempt: Attempt<T>): Promise<T> {
		const call = { lateAtMs: performance.now() + latencyBoundsMs[classOf(kind)] };
		this.#inFlight.add(call);
		try {
			return await this.#untilResponse(kind, attempt);
		} finally {
			this.#inFlight.delete(call);
			if (call.lateAtMs < performance.now()) this.#troubledAtMs = performance.now();
		}
	}

	/** Repeats a failed attempt also when it has no excuse, so that the effect of every call is known in the end. */
	async #untilResponse<T>(kind: string, attempt: Attempt<T>): Promise<T> {
		const { journal, gateways } = this.#fleet;
		const [atMs, idempotencyKey] = [performance.now(), randomUUID()];
		let failure: string | undefined;
		for (; performance.now() < atMs + PATIENCE_MS; await sleep(AGAIN_MS)) {
			const gateway = [...gateways.values()][this.#turn++ % gateways.size] as Gateway;
			const beganMs = performance.now();
			let isStreaming = false;
			try {
				const result = await attempt(gateway, idempotencyKey, () => {
					isStreaming = true;
				});
				this.#record(kind, gateway, { atMs, tookMs: performance.now() - atMs, failure });
				return result;
			} catch (error) {
				this.#troubledAtMs = performance.now();
				const text = textOf(error);
				const excuse = this.#excuseOf(text, gateway, beganMs, isStreaming);
				const line = `${kind} at ${gateway.name} failed after ${Math.round(performance.now() - beganMs)} ms: ${text}`;
				if (excuse === undefined) {
					failure = text;
					journal.violation(line);
				} else {
					this.excused.set(excuse, (this.excused.get(excuse) ?? 0) + 1);
					journal.note(`${line} (${excuse})`);
				}
			}
		}
		throw new Error(`${kind} got no response in ${PATIENCE_MS / 1_000} s`);
	}

	#record(kind: string, gateway: Gateway, sample: Sample): void {
		const { outages, journal } = this.#fleet;
		const { atMs, tookMs } = sample;
		if (!this.samples.has(kind)) this.samples.set(kind, []);
		this.samples.get(kind)?.push(sample);
		if (this.isCatchingUp(atMs) || outages.wasUnavailable(`${gateway.name} freeze`, atMs)) return;
		this.checked[classOf(kind)].push(sample);
		if (tookMs > latencyBoundsMs[classOf(kind)])
			journal.note(`${kind} at ${gateway.name} took ${Math.round(tookMs)} ms`);
	}

	/** Whether the database was unavailable, or the fleet may have worked off the backlog of that, since this time. */
	isCatchingUp(sinceMs: number): boolean {
		const outage = this.#fleet.outages.last('database');
		return (
			outage !== undefined && sinceMs <= outage.untilMs + outage.lengthMs / 2 + BREAKERS_CLOSE_MS
		);
	}

	/** The only reasons for which an attempt may fail. Each needs its outage during the attempt, and a fitting error. */
	#excuseOf(
		error: string,
		gateway: Gateway,
		sinceMs: number,
		isStreaming: boolean,
	): string | undefined {
		const was = (...outages: readonly string[]): boolean =>
			outages.some((one) => this.#fleet.outages.wasUnavailable(one, sinceMs));
		if (was('database') && OF_DATABASE.test(error)) return 'the only database was unavailable';
		const mayBeOpen = this.#fleet.outages.wasUnavailable('database', sinceMs - BREAKERS_CLOSE_MS);
		if (mayBeOpen && OF_BREAKERS.test(error)) return 'the database had opened the circuit breakers';
		if (this.isCatchingUp(sinceMs) && OF_BACKLOG.test(error))
			return 'the backlog of a database outage was shed';
		if (this.isCatchingUp(sinceMs) && OF_ATTEMPTS.test(error))
			return 'a database outage had used up the attempts to sign in';
		if (was(`${gateway.name} killed`) && OF_GATEWAY.test(error)) return 'its gateway was killed';
		const ofOrders = this.#fleet
			.namesOf('orders')
			.flatMap((name) => ['killed', 'stopped', 'freeze', 'cut'].map((fault) => `${name} ${fault}`));
		if (isStreaming && was(`${gateway.name} stopped`, ...ofOrders) && OF_STREAM.test(error))
			return 'an open stream lost its gateway or its instance';
		return undefined;
	}
}

function textOf(error: unknown): string {
	const { code, message, details, cause } = error as Error & {
		readonly code?: unknown;
		readonly details?: { readonly requestId?: string };
	};
	const parts = [
		typeof code === 'string' && code,
		message,
		details?.requestId,
		cause && `${cause}`,
	];
	return parts.filter(Boolean).join(' ');
}

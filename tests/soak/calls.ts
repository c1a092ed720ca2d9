import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Sample } from '../../packages/cli/src/load/steady-load.ts';
import type { Fleet, Gateway } from './fleet.ts';

/** A call that has no response after this time is abandoned. */
const PATIENCE_MS = 90_000;
const AGAIN_MS = 1_000;

/** The errors of a call whose database is unavailable. */
const OF_DATABASE =
	/FLOTILLA_(DATABASE_UNAVAILABLE|COMMIT_UNKNOWN|ATOMIC_ABORTED|PROJECTION_BEHIND|DEADLINE_EXCEEDED)/;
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
	/** The failed attempts that had an excuse, by excuse. */
	readonly excused = new Map<string, number>();
	readonly #fleet: Fleet;
	#turn = 0;

	constructor(fleet: Fleet) {
		this.#fleet = fleet;
	}

	/** Repeats a failed attempt also when it has no excuse, so that the effect of every call is known in the end. */
	async send<T>(kind: string, attempt: Attempt<T>): Promise<T> {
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
				if (!this.samples.has(kind)) this.samples.set(kind, []);
				this.samples.get(kind)?.push({ atMs, tookMs: performance.now() - atMs, failure });
				return result;
			} catch (error) {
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
		if (was(`${gateway.name} killed`) && OF_GATEWAY.test(error)) return 'its gateway was killed';
		const ofOrders = ['a killed', 'a stopped', 'b stopped', 'b freeze', 'b cut'].map(
			(outage) => `orders-${outage}`,
		);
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

import type { Clock } from 'flotilla/engine';
import { Ejections } from 'flotilla/gateway';
import type { Fleet } from 'flotilla/run';
import { Agent } from 'undici';
import { fixedLimits } from '../limits.ts';
import { Shares } from '../shares.ts';
import type { TargetTurns } from './target-turns.ts';

/** The connections of a gateway to foreign services. */
export class Upstreams {
	readonly agent: Agent = new Agent({
		connections: fixedLimits.proxyConnections,
		allowH2: false,
		// Each route has its own time for a response to begin.
		headersTimeout: 0,
		bodyTimeout: fixedLimits.proxyBackoffMs,
	});
	/** The requests without a connection, by origin. undici keeps them even after their clients have left. */
	readonly waiting: Shares = new Shares(fixedLimits.proxyWaiting);
	readonly #ejections = new Ejections();
	readonly #clock: Clock;
	readonly #telemetry: Fleet['telemetry'];
	#turn: Promise<void> | undefined;

	constructor({ host, telemetry }: Fleet) {
		this.#clock = host.clock;
		this.#telemetry = telemetry;
	}

	/** Chooses the target whose turn it is among `origins`. Takes an ejected one only as a probe, or if all are ejected. */
	choose(turns: TargetTurns, origins: readonly string[]): string {
		const nowMs = this.#clock.monotonicMs();
		const origin = turns.next(this.#ejections.candidates(origins, nowMs));
		this.#ejections.begin(origin, nowMs);
		return origin;
	}

	reached(target: string): void {
		if (!this.#ejections.restore(target)) return;
		this.#telemetry.log('info', 'a proxy target has recovered', { target });
	}

	unreachable(target: string, error: string): void {
		if (!this.#ejections.eject(target, this.#clock.monotonicMs())) return;
		this.#telemetry.log('warn', 'a proxy target is unreachable, and is ejected', { target, error });
	}

	/**
	 * Resolves when the event loop has read all sockets that are ready. Writes that wait for it follow each other, so they
	 * wake a receiving process once instead of each time. A small body has arrived whole by then.
	 */
	afterReads(): Promise<void> {
		this.#turn ??= new Promise((resolve) => {
			this.#clock.defer(() => {
				this.#turn = undefined;
				resolve();
			});
		});
		return this.#turn;
	}

	close(): Promise<void> {
		return this.agent.destroy();
	}
}

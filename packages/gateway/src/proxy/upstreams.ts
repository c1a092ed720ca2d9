import type { Clock } from 'flotilla/engine';
import { Agent } from 'undici';
import { fixedLimits } from '../limits.ts';
import { Shares } from '../shares.ts';

/** The connections of a gateway to foreign services. */
export class Upstreams {
	readonly agent: Agent = new Agent({
		connections: fixedLimits.proxyConnections,
		allowH2: false,
		// Each route has its own time for a response to begin.
		headersTimeout: 0,
		bodyTimeout: fixedLimits.proxyPauseMs,
	});
	/** The requests without a connection, by origin. undici keeps them even after their clients have left. */
	readonly waiting: Shares = new Shares(fixedLimits.proxyWaiting);
	readonly #clock: Clock;
	#turn: Promise<void> | undefined;

	constructor(clock: Clock) {
		this.#clock = clock;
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

import { once } from 'node:events';
import { exitCodes } from '../exit-codes.ts';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

type StopSignal = (typeof SIGNALS)[number];

/**
 * The terminal signals every process of a command, and npm and the launcher forward the signal: two within
 * this time count as one Ctrl-C.
 */
const SAME_MS = 500;

/** A request to stop: Ctrl-C, SIGTERM, or a closed terminal. The second one ends the process at once. */
export class Interruption implements Disposable {
	/** Called before a second request ends the process. */
	onImpatience = (): void => {};
	readonly #controller = new AbortController();
	#firstMs: number | undefined;

	constructor() {
		for (const signal of SIGNALS) process.on(signal, this.#interrupt);
	}

	/** Aborts with the name of the received signal as its reason. */
	get signal(): AbortSignal {
		return this.#controller.signal;
	}

	/** Resolves with the received signal. */
	async requested(): Promise<StopSignal> {
		if (!this.signal.aborted) await once(this.signal, 'abort');
		return this.signal.reason;
	}

	/** The exit code of a command that was stopped before its end; `undefined` without a request. */
	get exitCode(): number | undefined {
		return this.signal.aborted ? exitCodes.interrupted : undefined;
	}

	/** The exit code of a command that runs until it is stopped: SIGTERM is its usual end. */
	get endCode(): number {
		return this.signal.reason === 'SIGTERM' ? exitCodes.ok : exitCodes.interrupted;
	}

	[Symbol.dispose](): void {
		for (const signal of SIGNALS) process.off(signal, this.#interrupt);
	}

	readonly #interrupt = (signal: StopSignal): void => {
		const nowMs = performance.now();
		this.#firstMs ??= nowMs;
		if (nowMs - this.#firstMs > SAME_MS) {
			this.onImpatience();
			process.exit(exitCodes.interrupted);
		}
		this.#controller.abort(signal);
	};
}

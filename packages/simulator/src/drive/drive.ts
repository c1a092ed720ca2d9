import { Script } from 'node:vm';
import { FlotillaError } from 'flotilla';
import { installGlobals } from '../globals/install.ts';
import { detectLeaks } from '../globals/leak-detector.ts';
import { rememberGlobals } from '../globals/restore-globals.ts';
import { type ConsoleLine, type Escape, enterRun, type FetchAs, leaveRun } from '../globals/run.ts';
import { clearTicks, runTicks } from '../globals/ticks.ts';
import { type Kernel, runOutside } from '../kernel/kernel.ts';
import { isDebugged } from './debugger.ts';
import { ErrorWatch } from './error-watch.ts';
import { threadCpuMs } from './interruption.ts';

/**
 * The reason why a run cannot continue: forbidden behaviour of a process, or an error of the
 * simulator.
 */
export interface DriveFailure {
	readonly kind: 'uncaught' | 'unhandled-rejection' | 'escape' | 'stuck';
	/** `world` when no process was running. */
	readonly machine: string;
	/** Virtual time. */
	readonly atMs: number;
	/** The thrown value, or a FlotillaError: `FLOTILLA_SIM_ESCAPE` or `FLOTILLA_SIM_STUCK`. */
	readonly error: unknown;
	/** The details of an escape. */
	readonly escape?: Escape;
}

export interface DriveOptions {
	/**
	 * How the microtasks of an event are drained. Both ways give the same trace. `tick`, the default,
	 * is faster. `macrotask` uses only documented functions, but cannot stop an endless event.
	 */
	readonly drain?: 'tick' | 'macrotask';
	/**
	 * Real milliseconds after which other code of the thread gets a turn. Default: 200. Each slice
	 * starts a thread for its timeout and waits for its end, which is slow when all cores are busy.
	 */
	readonly sliceMs?: number;
	/**
	 * Milliseconds of CPU time of this thread after which an event counts as endless, unless a debugger is
	 * attached; 30_000 by default.
	 */
	readonly stuckAfterMs?: number;
	/** The wall time after which an event is stopped, as a multiple of `stuckAfterMs`: see `uninterrupted`. */
	readonly patience?: number;
	/** The maximum number of events at one virtual time. Default: 100_000. */
	readonly eventsAtOneTime?: number;
	/**
	 * The maximum number of events within one virtual second, which ends loops of `setImmediate`.
	 * Default: 1_000_000.
	 */
	readonly eventsInOneSecond?: number;
	/** Receives the console output of processes. By default, it is dropped. */
	readonly onConsole?: (line: ConsoleLine) => void;
	/** Implements `fetch` for processes. By default, calling `fetch` is an escape. */
	readonly fetch?: FetchAs;
}

/** The end of a drive. */
export type DriveEnd =
	| { readonly kind: 'reached' }
	/** No events are left, and `until` is not true. */
	| { readonly kind: 'idle' }
	/** An event was stopped before it had used its CPU time. This says nothing about the run. */
	| { readonly kind: 'interrupted' }
	| { readonly kind: 'failed'; readonly failure: DriveFailure };

/**
 * Runs events until `until()` returns true, no events are left, or the run fails. Checks `until`
 * before each event. An event and all of its microtasks end before the next one begins.
 *
 * Patches the globals of this thread permanently, and handles uncaught errors first while it runs.
 * Only one drive can run in a thread at a time. Rejects with the error of `until`.
 */
export async function drive(
	kernel: Kernel,
	until: () => boolean,
	options: DriveOptions = {},
): Promise<DriveEnd> {
	installGlobals();
	return await runOutside(() => new Drive(kernel, until, options).run());
}

/** How many events run between two reads of the real clock. */
const EVENTS_PER_LOOK = 32;

/** The real time between two reads of the CPU time, each of which is a system call. */
const CHECK_EVERY_MS = 5;

/** The key by which the script below finds the slice to run. */
const SLICE: unique symbol = Symbol.for('flotilla.slice');

const sliceScript = new Script(`globalThis[Symbol.for('flotilla.slice')]()`, {
	filename: import.meta.url,
});

/** Undocumented, but available since Node 0.10: runs all ticks and microtasks, then returns. */
const { _tickCallback: runMicrotasks } = process as unknown as { _tickCallback: () => void };

class Drive {
	readonly #kernel: Kernel;
	readonly #until: () => boolean;
	readonly #options: DriveOptions;
	readonly #stuckAfterMs: number;
	readonly #errors: ErrorWatch;
	readonly #end = Promise.withResolvers<DriveEnd>();
	#outcome: DriveEnd | undefined;
	#eventsNow = 0;
	#eventsThisSecond = 0;
	#secondBeganMs = 0;
	#lastMs = -1;
	/** The CPU time of this thread at its last check. */
	#cpuMs = 0;

	constructor(kernel: Kernel, until: () => boolean, options: DriveOptions) {
		this.#kernel = kernel;
		this.#until = until;
		this.#options = options;
		this.#stuckAfterMs = options.stuckAfterMs ?? 30_000;
		this.#errors = new ErrorWatch({
			kernel,
			onError: (kind, machine, error) => this.#fail(kind, machine, error),
			onStopped: () => this.#settle(),
		});
	}

	async run(): Promise<DriveEnd> {
		const { onConsole = () => {}, fetch } = this.#options;
		enterRun({
			kernel: this.#kernel,
			onConsole,
			fetch,
			onEscape: (escaped) => this.#fail('escape', escaped.machine, escaped.error, escaped),
			onUncaught: (error) => this.#fail('uncaught', this.#kernel.eventMachine, error),
		});
		const unwatch = detectLeaks();
		const restoreGlobals = rememberGlobals();
		this.#errors.start();
		setImmediate(this.#turn);
		try {
			return await this.#end.promise;
		} finally {
			this.#errors.stop();
			unwatch();
			restoreGlobals();
			clearTicks();
			leaveRun();
		}
	}

	/** Must run as a macrotask, because microtasks cannot be drained within a microtask. */
	readonly #turn = (): void => {
		try {
			if (this.#options.drain === 'macrotask') this.#event();
			else this.#sliceWithin(Math.ceil(this.#stuckAfterMs * (this.#options.patience ?? 1.5)));
		} catch (error) {
			if ((error as { code?: unknown }).code !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') {
				this.#end.reject(error);
				return;
			}
			runOutside(() => this.#checkCpuTime());
			this.#outcome ??= { kind: 'interrupted' };
			// The stopped code never left its async contexts. Only Node's handling of an uncaught
			// exception resets them, so throw one. `ErrorWatch` continues from there.
			throw this.#errors.stopped(error);
		}
		if (this.#outcome === undefined) setImmediate(this.#turn);
		else this.#settle();
	};

	/** Runs a slice as a script, because only a script can be stopped in any loop after a timeout. */
	#sliceWithin(timeout: number): void {
		this.#cpuMs = threadCpuMs();
		Reflect.set(globalThis, SLICE, this.#slice);
		try {
			sliceScript.runInThisContext(isDebugged() ? {} : { timeout });
		} finally {
			Reflect.deleteProperty(globalThis, SLICE);
		}
	}

	/** Runs many events, and drains each separately. */
	readonly #slice = (): void => {
		let nowMs = performance.now();
		let checkedMs = nowMs;
		const endMs = nowMs + (this.#options.sliceMs ?? 200);
		while (this.#outcome === undefined && nowMs <= endMs) {
			for (let count = 0; count < EVENTS_PER_LOOK; count++) {
				if (!this.#step()) break;
				do this.#drain();
				while (this.#kernel.endEvent());
			}
			nowMs = performance.now();
			if (nowMs - checkedMs < CHECK_EVERY_MS) continue;
			checkedMs = nowMs;
			this.#checkCpuTime();
		}
	};

	/** Fails the run if the last events took too long, whether they have ended or were stopped. */
	#checkCpuTime(): void {
		const beforeMs = this.#cpuMs;
		this.#cpuMs = threadCpuMs();
		if (this.#cpuMs - beforeMs < this.#stuckAfterMs || isDebugged()) return;
		this.#fail('stuck', this.#kernel.eventMachine, this.#stuck(`for ${this.#stuckAfterMs} ms`));
	}

	#drain(): void {
		do runMicrotasks();
		while (runTicks());
		this.#errors.settle();
	}

	/** Runs one event. Node drains the microtasks after this returns. */
	readonly #event = (): void => {
		if (runTicks()) return;
		this.#errors.settle();
		if (this.#kernel.endEvent()) return;
		this.#step();
	};

	#step(): boolean {
		if (this.#outcome !== undefined) return false;
		if (this.#until()) {
			this.#outcome = { kind: 'reached' };
			return false;
		}
		const kernel = this.#kernel;
		try {
			if (!kernel.step()) this.#outcome = { kind: 'idle' };
		} catch (error) {
			this.#fail('uncaught', kernel.eventMachine, error);
		}
		runTicks();
		this.#countEvents();
		return true;
	}

	#countEvents(): void {
		const { nowMs, eventMachine } = this.#kernel;
		if (nowMs !== this.#lastMs) {
			this.#lastMs = nowMs;
			this.#eventsNow = 0;
		}
		if (nowMs - this.#secondBeganMs > 1_000) {
			this.#secondBeganMs = nowMs;
			this.#eventsThisSecond = 0;
		}
		const { eventsAtOneTime = 100_000, eventsInOneSecond = 1_000_000 } = this.#options;
		if (++this.#eventsNow > eventsAtOneTime) {
			this.#fail('stuck', eventMachine, this.#stuck(`for ${eventsAtOneTime} events`));
		}
		if (++this.#eventsThisSecond > eventsInOneSecond) {
			const howLong = `for ${eventsInOneSecond} events within a second`;
			this.#fail('stuck', eventMachine, this.#stuck(howLong));
		}
	}

	#stuck(howLong: string): FlotillaError {
		const { eventMachine: machine, nowMs: atMs } = this.#kernel;
		const message = `${machine} ran on ${howLong} at ${atMs} ms of virtual time.`;
		return new FlotillaError('FLOTILLA_SIM_STUCK', message, { details: { machine, atMs } });
	}

	/** Records the first failure. Later ones are often its consequences. */
	#fail(kind: DriveFailure['kind'], machine: string, error: unknown, escaped?: Escape): void {
		if (this.#outcome?.kind === 'failed') return;
		const { nowMs: atMs } = this.#kernel;
		const failure = {
			kind,
			machine,
			atMs,
			error,
			...(escaped !== undefined && { escape: escaped }),
		};
		this.#outcome = { kind: 'failed', failure };
	}

	#settle(): void {
		if (this.#outcome !== undefined) this.#end.resolve(this.#outcome);
	}
}

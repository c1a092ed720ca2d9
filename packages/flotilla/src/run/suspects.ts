import type { Host } from '../host/host.ts';
import { readWhole } from '../host/whole-file.ts';
import { writeNote } from '../node/end-process.ts';
import { runLimits } from './limits.ts';

const fileName = 'running.txt';
const pauseFirstMs = 2_000;

interface Suspect {
	/** How often a process has ended while the work ran. */
	readonly crashes: number;
	readonly isRunning?: boolean;
	readonly pauseMs: number;
	/** The beginning of the pause on the wall clock; absent before the next attempt. */
	readonly sinceMs?: number;
}

/** A line of the file. Work that has ended has no suspect. */
type Note = readonly [work: string, suspect?: Suspect];

/**
 * Finds work that ends its process without a last word, as when it uses up the memory. The file exists while a process
 * runs. A process that finds it notes the beginning and the end of its first work there, so the next one knows what ran.
 *
 * A kill from outside looks the same. So each crash pauses only one suspect, and only for a time: innocent work is late,
 * and guilty work ends the process ever more rarely.
 */
export class Suspects {
	/** Whether the last process has ended without closing. */
	readonly isWatching: boolean;
	readonly #host: Pick<Host, 'disk' | 'clock'>;
	readonly #path: string;
	/** In the order of their last notes. */
	readonly #suspects = new Map<string, Suspect>();
	#watched = 0;

	static async read(host: Pick<Host, 'disk' | 'clock'>, directory: string): Promise<Suspects> {
		return new Suspects(host, directory, await readWhole(host.disk, directory, fileName));
	}

	constructor(host: Pick<Host, 'disk' | 'clock'>, directory: string, text: string | undefined) {
		this.#host = host;
		this.#path = `${directory}/${fileName}`;
		this.isWatching = text !== undefined;
		try {
			for (const line of text?.split('\n') ?? []) this.#take(JSON.parse(line));
		} catch {
			// The last line is empty or torn.
		}
		const running = [...this.#suspects].filter(([, { isRunning }]) => isRunning);
		// The sort is stable: among equals it is the one that began last.
		const [chief] = running.toSorted(([, a], [, b]) => a.crashes - b.crashes).at(-1) ?? [];
		for (const [work, { crashes, pauseMs }] of running) {
			const longerMs = Math.min(pauseMs * 4 || pauseFirstMs, runLimits.crashPauseMaxMs);
			const pause = work === chief && crashes > 0 ? { pauseMs: longerMs } : { pauseMs, sinceMs: 0 };
			this.#take([work, { crashes: crashes + 1, ...pause }]);
		}
	}

	start(): void {
		writeNote(
			this.#path,
			[...this.#suspects].slice(-runLimits.crashesKept).map(lineOf).join(''),
			'w',
		);
	}

	/** Forgets all suspects, so that a mended handler gets its turn. */
	close(): Promise<void> {
		return this.#host.disk.remove(this.#path).catch(() => {});
	}

	/** Runs the handler of a job or an event. Throws during its pause. */
	run(work: string, handler: () => unknown): unknown {
		const known = this.#suspects.get(work);
		if (known === undefined && this.#watched++ >= runLimits.crashWorkWatched) return handler();
		const nowMs = this.#host.clock.wallMs();
		const { crashes = 0, pauseMs = 0, sinceMs = nowMs } = known ?? {};
		const isPaused = Math.abs(nowMs - sinceMs) < pauseMs;
		this.#note([work, { crashes, pauseMs, sinceMs, isRunning: !isPaused }]);
		if (!isPaused) return Promise.try(handler).finally(() => this.#note([work]));
		throw new Error(
			`This process has ended ${crashes} times during ${work}, which did not run now and pauses for ${pauseMs / 1_000} s. If it uses up the memory or never ends, mend its handler or drop it.`,
		);
	}

	#note(note: Note): void {
		this.#take(note);
		writeNote(this.#path, lineOf(note), 'a');
	}

	#take([work, suspect]: Note): void {
		this.#suspects.delete(work);
		if (suspect !== undefined) this.#suspects.set(work, suspect);
	}
}

function lineOf(note: Note): string {
	return `${JSON.stringify(note)}\n`;
}

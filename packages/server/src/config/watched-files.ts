import { setTimeout } from 'node:timers/promises';
import { fileVersion } from './file-version.ts';

/** The interval between two checks. A check takes about 15 µs per file. */
const LOOK_MS = 200;

/** All files are saved when none has changed for this long. */
const QUIET_MS = 60;

/**
 * Watches the files that a process has loaded, and those that it could not find. Polls file
 * versions instead of subscribing to events of the operating system: polling also works for directories
 * that do not exist yet, files that an editor replaces, network drives and container mounts.
 */
export class WatchedFiles implements Disposable {
	/** The loaded version by path; empty for a missing file. */
	readonly #versions = new Map<string, string>();
	readonly #end = new AbortController();

	/** Watches a file that the process loaded in this version. */
	use(path: string, version: string): void {
		this.#versions.set(path, version);
	}

	/** Stops watching all other files. */
	keepOnly(paths: ReadonlySet<string>): void {
		for (const path of this.#versions.keys()) {
			if (!paths.has(path)) this.#versions.delete(path);
		}
	}

	/**
	 * Resolves with the changed files once the changes pause, because an editor may save several
	 * files, or one in several steps. Their new versions count as loaded from then on.
	 *
	 * @throws {DOMException} named `AbortError`: the watch was disposed of.
	 */
	async changes(): Promise<readonly string[]> {
		const changed = new Set<string>();
		for (;;) {
			await setTimeout(changed.size === 0 ? LOOK_MS : QUIET_MS, undefined, {
				signal: this.#end.signal,
			});
			let isQuiet = true;
			for (const [path, known] of this.#versions) {
				const version = fileVersion(path);
				if (version === known) continue;
				this.#versions.set(path, version);
				changed.add(path);
				isQuiet = false;
			}
			if (isQuiet && changed.size > 0) return [...changed];
		}
	}

	[Symbol.dispose](): void {
		this.#end.abort();
	}
}

import { constants } from 'node:os';

/** An object with unwritten data that the end of the process should wait for. */
export interface Flushable {
	/** Resolves when all data is written, or after a timeout. */
	flush(): Promise<void>;
	/** Writes the rest when the process exits by another way than `endProcess`. */
	flushSync(): void;
}

const unwritten = new Set<Flushable>();

/** Makes `endProcess` wait for the holder, within limits. */
export function holdEnd(holder: Flushable): void {
	if (unwritten.size === 0) process.prependListener('exit', flushAtExit);
	unwritten.add(holder);
}

function flushAtExit(): void {
	for (const holder of unwritten) holder.flushSync();
}

/** Releases the holder after it has written everything. Idempotent. */
export function releaseEnd(holder: Flushable): void {
	if (unwritten.delete(holder) && unwritten.size === 0) process.off('exit', flushAtExit);
}

/**
 * Exits with `code` after all data is written. If a reader is blocked, ends the process by a signal
 * instead: by SIGTERM for 0, as after a requested stop, and by SIGKILL for a failure.
 */
export function endProcess(code: number): void {
	if (unwritten.size === 0) process.exit(code);
	void Promise.all([...unwritten].map((holder) => holder.flush())).then(() => {
		if (unwritten.size === 0) process.exit(code);
		endBySignal(code === 0 ? 'SIGTERM' : 'SIGKILL');
	});
}

/**
 * Ends the process immediately, with the status that shells report for that signal: 128 + its
 * number.
 */
export function endAtOnce(signal: 'SIGTERM' | 'SIGINT'): void {
	if (unwritten.size === 0) process.exit(128 + constants.signals[signal]);
	endBySignal(signal);
}

function endBySignal(signal: NodeJS.Signals): void {
	// Without listeners, the signal has its default effect.
	if (signal !== 'SIGKILL') process.removeAllListeners(signal);
	process.kill(process.pid, signal);
	// The first process of a container ignores its own signals. Aborting ends it after printing a
	// stack. Opening standard error as a stream makes a full pipe reject the stack instead of
	// blocking.
	void process.stderr;
	process.abort();
}

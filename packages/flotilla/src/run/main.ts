import { isFlotillaError } from '../errors/flotilla-error.ts';
import type { Clock } from '../host/clock.ts';
import { NodeClock } from '../node/clock.ts';
import { announceScript, type Process, type ProcessControl, thisProcess } from '../node/process.ts';
import { runLimits } from './limits.ts';

/**
 * Runs the main function of a process.
 *
 * Closes the result of `start` when the process gets SIGTERM or SIGINT, and exits with 0. If `start` or the
 * closing fails, writes one line `CODE: message` to standard error for an error of the platform, or a
 * stack for a bug, and exits with 1. It also exits with 1 when the process is asked to stop during
 * `start` and that does not end soon.
 *
 * @param start Must undo its work before it rejects. A script with nothing to close, such as one that
 *   prints its help, resolves with `undefined` and exits with 0.
 * @example
 * await main(() => serve({ app: shop }));
 */
export async function main(
	start: (process: Process) => Promise<AsyncDisposable | undefined>,
): Promise<void> {
	announceScript();
	return runCli(thisProcess(), start);
}

/** Like `main` for any process, for tests. */
export async function runCli(
	control: ProcessControl,
	start: (process: Process) => Promise<AsyncDisposable | undefined>,
	clock: Clock = new NodeClock(),
): Promise<void> {
	// Listen from the beginning, so that a process that is stopped during its start closes everything.
	const stop = new Promise<void>((resolve) => control.onStop(resolve));
	const release = keepRunning(clock);
	try {
		const started = await startedUnlessAbandoned(start(control), stop, clock);
		if (started === 'abandoned') {
			const seconds = runLimits.startAbortMs / 1_000;
			control.printError(
				`The process was asked to stop during its start, which did not end within ${seconds} seconds and was aborted.`,
			);
			return control.exit(1);
		}
		if (started !== undefined) {
			await stop;
			await started[Symbol.asyncDispose]();
		}
	} catch (error) {
		control.printError(explanation(error));
		return control.exit(1);
	} finally {
		release();
	}
	control.exit(0);
}

const dayMs = 86_400_000;

/** Keeps the process alive. Node ends one without open handles, such as a worker without a gateway. */
function keepRunning(clock: Clock): () => void {
	let timer = clock.setTimer(dayMs, again);
	function again(): void {
		timer = clock.setTimer(dayMs, again);
	}
	return () => timer.cancel();
}

/** The result of `starting`, unless it takes too long after `stop`. */
async function startedUnlessAbandoned<T>(
	starting: Promise<T>,
	stop: Promise<void>,
	clock: Clock,
): Promise<T | 'abandoned'> {
	let isPending = true;
	let cancel = (): void => {};
	const abandoned = new Promise<'abandoned'>((resolve) => {
		void stop.then(() => {
			if (!isPending) return;
			const timer = clock.setTimer(runLimits.startAbortMs, () => resolve('abandoned'));
			cancel = () => timer.cancel();
		});
	});
	try {
		return await Promise.race([starting, abandoned]);
	} finally {
		isPending = false;
		cancel();
	}
}

/** An error of the platform explains itself; a bug needs its stack. */
function explanation(error: unknown): string {
	if (isFlotillaError(error)) return error.message;
	return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

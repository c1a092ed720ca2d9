// Node can stop an endless loop only after a wall time, which also passes while the process is paused or starved.
// So the timeout only interrupts. CPU time decides whether the run was stuck; if not, it is repeated.

/** The wall time that each attempt allows an event, as a multiple of its CPU time limit. */
const PATIENCES = [1.5, 4, 16, 96];

/** The CPU time that this thread has used, in milliseconds. Call it outside of simulated processes. */
export function threadCpuMs(): number {
	const { user, system } = process.threadCpuUsage();
	return (user + system) / 1_000;
}

/**
 * Repeats a run from its beginning until nothing interrupts it. The same seed gives the same run.
 *
 * @param attempt Passes `patience` to `drive`. Resolves with `undefined` if that was interrupted.
 * @throws {Error} Every attempt was interrupted, so there is no verdict.
 */
export async function uninterrupted<T>(
	attempt: (patience: number) => Promise<T | undefined>,
): Promise<T> {
	for (const patience of PATIENCES) {
		const result = await attempt(patience);
		if (result !== undefined) return result;
	}
	throw new Error(
		`The run has no verdict: in ${PATIENCES.length} attempts its thread was paused, blocked or starved. Run it on a less busy machine.`,
	);
}

import type { Writer } from '../../database/session/session.ts';

/**
 * Runs steps one after another. A step that returns the promise of its `t.run` has nothing left to do, so the next one
 * follows without a round trip: the database keeps the order, and the transaction fails if a statement does.
 */
export async function pipelined(
	t: Writer,
	steps: readonly ((t: Writer) => unknown)[],
): Promise<void> {
	let last: ReturnType<Writer['run']> | undefined;
	const run: Writer['run'] = (...statement) => {
		last = t.run(...statement);
		return last;
	};
	const watched = { ...t, run };
	for (const step of steps) {
		const result = step(watched);
		if (result !== last) await result;
	}
	await last;
}

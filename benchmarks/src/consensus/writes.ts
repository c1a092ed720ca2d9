import { setTimeout as sleep } from 'node:timers/promises';
import type { Observation } from '../harness/subject.ts';

export const value = 'v'.repeat(256);
export const names = ['a', 'b', 'c'];

/** Begins an attempt every 50 ms, without waiting for earlier ones, and returns the first result. */
export async function firstSuccess<T>(attempt: () => Promise<T>): Promise<T> {
	const first = Promise.withResolvers<[T]>();
	let cause: unknown;
	for (const late = AbortSignal.timeout(60_000); !late.aborted;) {
		attempt().then(
			(result) => first.resolve([result]),
			(error) => {
				cause = error;
			},
		);
		const found = await Promise.race([first.promise, sleep(50)]);
		if (found) return found[0];
	}
	throw new Error(`The group does not respond: ${cause}`);
}

export async function killLeader(id: number, write: () => Promise<unknown>): Promise<Observation> {
	await write();
	process.kill(id, 'SIGKILL');
	const killedMs = performance.now();
	await firstSuccess(write);
	return { 'ms without a writer': Math.round(performance.now() - killedMs) };
}

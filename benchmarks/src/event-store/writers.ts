import { join } from 'node:path';
import { openScratch } from '../load/scratch.ts';
import { linesOf, type StoreModule } from './event-store.ts';
import type { System } from './systems.ts';

const WRITERS = 16;
const EVENTS_AT_ONCE = 10;

/**
 * Lets 16 writers in two instances append while a reader follows the log, and counts the reader's mistakes.
 *
 * @param shouldContinue Gets the number of appends that have begun.
 */
export async function raceWriters(
	{ module }: System,
	shouldContinue: (appends: number) => boolean,
) {
	await using opened = new AsyncDisposableStack();
	const { scratch } = await openScratch(opened, true);
	const { open } = (await import(module)) as StoreModule;
	const instance = async (name: string) =>
		opened.adopt(
			await open({ ...scratch, directory: join(scratch.directory, name), use: 'replays' }),
			(one) => one.close(),
		);
	const [first, second] = [await instance('first'), await instance('second')];
	const seen = new Set<number>();
	let deliveries = 0;
	const following = second.follow(({ n }) => {
		if (n < 0) return true;
		seen.add(n);
		deliveries++;
		return false;
	});
	let appends = 0;
	const write = async (_: unknown, writer: number): Promise<void> => {
		while (shouldContinue(appends))
			await (writer % 2 ? first : second).append(linesOf(appends++, EVENTS_AT_ONCE));
	};
	await Promise.all(Array.from({ length: WRITERS }, write));
	const stored = await first.count();
	// A reader that has reached this last event will never see an earlier one.
	await first.append(linesOf(-1, 1));
	await following;
	const acknowledged = appends * EVENTS_AT_ONCE;
	return {
		acknowledged,
		stored,
		skipped: acknowledged - seen.size,
		repeated: deliveries - seen.size,
	};
}

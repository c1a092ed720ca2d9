import { after, describe, test } from 'node:test';
import { behaviours, type World } from './behaviours.ts';

/**
 * Registers a test for each behaviour. Starting processes costs more than most behaviours, so those
 * that kill none share one world; they use different keys. Each of the others gets its own.
 */
export function behaviourSuite(
	where: string,
	open: (opened: AsyncDisposableStack) => Promise<World>,
): void {
	describe(where, () => {
		const opened = new AsyncDisposableStack();
		let shared: Promise<World> | undefined;
		after(() => opened.disposeAsync());
		for (const { name, run } of behaviours.filter(({ kills }) => !kills)) {
			test(name, async () => {
				shared ??= open(opened);
				await run(await shared);
			});
		}
	});
	describe(`${where}, with kills`, () => {
		for (const { name, run } of behaviours.filter(({ kills }) => kills)) {
			test(name, async () => {
				await using opened = new AsyncDisposableStack();
				await run(await open(opened));
			});
		}
	});
}

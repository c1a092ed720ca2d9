import type { World } from '../scenario/scenario.ts';

/** A stream may have nothing to say. */
const FIRST_WITHIN_MS = 2_000;
/** How long a caller stays after the first value, and how many more it reads. Other calls change the data in that time. */
const FOLLOW_MS = 3_000;
const FOLLOWED_VALUES = 5;

/**
 * Opens a stream and returns its first value; `undefined` if none comes soon. It reads some more in the background, because
 * a handler may crash at any of them.
 */
export async function firstValueOf(
	open: (signal: AbortSignal) => unknown,
	world: World,
): Promise<unknown> {
	const leaving = new AbortController();
	const values = (open(leaving.signal) as AsyncIterable<unknown>)[Symbol.asyncIterator]();
	const reading = Promise.race([values.next(), world.sleep(FIRST_WITHIN_MS)]);
	reading
		.then(async (first) => {
			if (first?.done === false) await Promise.race([skip(values), world.sleep(FOLLOW_MS)]);
		})
		// Crashes and invalid values are detected where the handler runs.
		.catch(() => {})
		.finally(() => leaving.abort());
	return (await reading)?.value;
}

async function skip(values: AsyncIterator<unknown>): Promise<void> {
	for (let count = 0; count < FOLLOWED_VALUES; count++) {
		if ((await values.next()).done) return;
	}
}

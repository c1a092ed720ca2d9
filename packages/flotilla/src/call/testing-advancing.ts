import type { ManualClock } from './testing-manual-clock.ts';

/** Advances I/O and the manual clock until a promise settles. */
export async function advancing<T>(
	clock: ManualClock,
	something: Promise<T>,
	stepMs = 0,
): Promise<T> {
	let isThere = false;
	const noted = something.finally(() => {
		isThere = true;
	});
	noted.catch(() => {});
	while (!isThere) {
		clock.advance(stepMs);
		await new Promise(setImmediate);
	}
	return noted;
}

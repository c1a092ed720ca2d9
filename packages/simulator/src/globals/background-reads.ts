// A shared package may begin to read its configuration outside of any process, and keep the promise, as the AWS SDK does.
// A process that waited for that promise would continue in real time.

import fs from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { HOME_READS } from './home-files.ts';
import type { Patches } from './patch.ts';

/** Other code of the thread may read files all the time. */
const WAIT_MAX_MS = 2_000;

let readsInFlight = 0;

/** Counts the real reads of `node:fs/promises`. */
export function countReads(patches: Patches): void {
	for (const name of HOME_READS) {
		patches.method(fs.promises, name, (original) => async (...args) => {
			readsInFlight++;
			try {
				return await original(...args);
			} finally {
				readsInFlight--;
			}
		});
	}
}

/** Waits until they have ended, and those that they lead to. Call it between the loading of an app and its run. */
export async function untilReadsEnd(): Promise<void> {
	const endMs = performance.now() + WAIT_MAX_MS;
	while (readsInFlight > 0 && performance.now() < endMs) await setImmediate();
}

// Calls to a process that has ended fail only if the start of the next one outlasts their retries.
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Source text for `app.ts`. It declares `start`, which waits while `holdStarts` holds it. */
export const HELD_START = `
import { existsSync, watch } from 'node:fs';
async function start() {
	const { promise, resolve } = Promise.withResolvers();
	const check = () => existsSync(new URL('./hold', import.meta.url)) || resolve();
	const watcher = watch(import.meta.dirname, check);
	check();
	await promise.finally(() => watcher.close());
}
`;

/** Holds each further `start` of the app in a directory, until a process has ended and some calls to it have failed. */
export async function holdStarts(
	directory: string,
	ended: Promise<unknown>,
	call: () => Promise<Response>,
): Promise<void> {
	const hold = join(directory, 'hold');
	writeFileSync(hold, '');
	await ended;
	// Backoffs vary, so the drill's calls may need longer to give up than one of these.
	for (let count = 0; count < 3; count++) {
		const response = await call();
		assert.ok(response.status >= 500, await response.text());
	}
	rmSync(hold);
}

import { reportEscape } from './escape.ts';
import type { Patches } from './patch.ts';
import { currentRun } from './run.ts';

// Node loads `fetch` on first use, which must not happen in code of a process.
const { Request } = globalThis;

const NO_NETWORK =
	'There is no simulated network here: use `simulate` with a double for the origin.';

/** Sends requests of processes through the simulated network. */
export function patchFetch(patches: Patches): void {
	patches.virtual(globalThis, 'fetch', (process, given) => {
		return new Promise((resolve) => {
			const { fetch } = currentRun();
			if (fetch === undefined) throw reportEscape(process, 'fetch', NO_NETWORK);
			const [input, init] = given as ConstructorParameters<typeof Request>;
			const isText = typeof init?.body === 'string' || init?.body instanceof URLSearchParams;
			resolve(fetch(process, new Request(input, init), isText ? String(init.body) : undefined));
		});
	});
}

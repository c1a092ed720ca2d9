import { hash } from 'node:crypto';
import { app, contract, service } from 'flotilla';
import { z } from 'zod';

/** The CPU time of a call. */
const CALL_MS = 10;
/** How long a call of `block` holds the event loop. It needs no core, so other processes do not disturb it. */
export const BLOCK_MS = 100;
const BYTES = new Uint8Array(65_536);

const Hashes = contract('hashes', {
	version: 1,
	queries: {
		one: { output: z.object({ rounds: z.int() }), http: 'GET /one', auth: 'public' },
		block: { output: z.object({}), http: 'GET /block', auth: 'public' },
	},
});

function threadMs(): number {
	const { user, system } = process.threadCpuUsage();
	return (user + system) / 1_000;
}

function one(): { readonly rounds: number } {
	let rounds = 0;
	for (const endMs = threadMs() + CALL_MS; threadMs() < endMs; rounds++) hash('sha256', BYTES);
	return { rounds };
}

function block(): Record<string, never> {
	Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, BLOCK_MS);
	return {};
}

export default app('hashing', [service(Hashes, () => ({ queries: { one, block } }))]);

import { hash } from 'node:crypto';
import { app, contract, service } from 'flotilla';
import { z } from 'zod';

/** The CPU time of a call. */
export const CALL_MS = 10;
const BLOCK = new Uint8Array(65_536);

const Hashes = contract('hashes', {
	version: 1,
	queries: { one: { output: z.object({ rounds: z.int() }), http: 'GET /one', auth: 'public' } },
});

function threadMs(): number {
	const { user, system } = process.threadCpuUsage();
	return (user + system) / 1_000;
}

function one(): { readonly rounds: number } {
	let rounds = 0;
	for (const endMs = threadMs() + CALL_MS; threadMs() < endMs; rounds++) hash('sha256', BLOCK);
	return { rounds };
}

export default app('hashing', [service(Hashes, () => ({ queries: { one } }))]);

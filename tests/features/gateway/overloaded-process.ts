// A process for `overload.test.ts`: `node overloaded-process.ts ROLE DIRECTORY [PORT]`. It sends its parent its port.
import { gateway } from '@flotilla/gateway';
import { app, contract, service } from 'flotilla';
import { run, staticRegistry } from 'flotilla/run';
import { z } from 'zod';

export type Role = 'both' | 'gateway' | 'service';

const Mill = contract('mill', {
	version: 1,
	queries: {
		grind: { http: 'GET /grind', auth: 'public', output: z.string(), timeoutMs: 4_000 },
		weigh: { auth: 'public', input: z.object({ n: z.int() }), output: z.string() },
		sift: { http: 'GET /sift', auth: 'public', output: z.string(), timeoutMs: 4_000 },
	},
	commands: {
		mix: { http: 'POST /mix', auth: 'public', input: z.object({ n: z.int() }), idempotent: true },
	},
});

/** Blocks for some real time, which limits the capacity alike on every machine. */
function block(ms: number): string {
	Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
	return 'flour';
}

/**
 * Allows 20 calls a second. With a higher capacity, a flood has so many requests that a process with a fraction of a
 * core spends all its time on rejecting them.
 */
const grind = () => block(50);

const [role, dataDir = '', port] = process.argv.slice(2) as [Role, string?, string?];
const host = '127.0.0.1';
const transport = {
	token: 'the token of this test',
	registry: staticRegistry(role === 'gateway' ? { mill: [{ host, port: Number(port) }] } : {}),
	listen: { host, port: 0 },
};
// `sift` takes its time in a later turn of the event loop, in a batch with others.
const mill = service(Mill, { migrations: [] }, ({ read }) => ({
	queries: { grind, weigh: () => block(20), sift: () => read(grind) },
	commands: { mix: () => void block(20) },
}));
const fleet = await run(app('mills', [mill]), {
	dataDir,
	logLevel: 'error',
	limits: { admissionDelayMs: 300 },
	serve: role === 'gateway' ? [] : ['mill'],
	transport,
});
const { address } =
	role === 'service' ? fleet : await gateway(fleet, { port: 0, graphql: true, grpc: true });
process.send?.(address?.port);
process.on('disconnect', () => process.exit());

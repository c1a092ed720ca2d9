import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { findOperationsPorts, statusOf } from '@flotilla/server/admin';
import { gone, RunningCommand } from '../run/testing-running-command.ts';
import { flotilla, inDirectory } from '../sim/testing-command.ts';
import { PROCESSES } from './testing-processes.ts';

test('each instance is a process; one that is killed fails no call, and is replaced', async () => {
	await inDirectory({ 'app.ts': PROCESSES }, async (directory) => {
		await using up = new RunningCommand({ directory }, 'up', '--port', '0', '--instances', 'who=2');
		const url = await up.url();
		const ask = async (): Promise<number> => {
			const response = await fetch(`${url}/v1/ask`);
			assert.equal(response.status, 200, await response.clone().text());
			return ((await response.json()) as { readonly i: number }).i;
		};
		const seen = new Set<number>();
		while (seen.size < 2) seen.add(await ask());
		const [victim = 0] = seen;
		process.kill(victim, 'SIGKILL');
		while (seen.size < 3) {
			for (const one of await Promise.all(Array.from({ length: 10 }, ask))) seen.add(one);
		}
		await up.says('stderr', /^who-\d +ended by SIGKILL, starts again in 0.1 s$/m);

		const gateway = () =>
			JSON.parse(readFileSync(join(directory, '.flotilla/processes-gateway/running.json'), 'utf8'));
		const { processId } = gateway();
		process.kill(processId, 'SIGKILL');
		await up.says('stderr', /^gateway +ended by SIGKILL/m);
		while (gateway().processId === processId) await setTimeout(20);
		assert.equal(gateway().url, url, 'the new gateway has the port of the old one');
		seen.add(await ask());

		let isOver = false;
		const callers = Promise.all(
			Array.from({ length: 4 }, async () => {
				while (!isOver) seen.add(await ask());
			}),
		);
		const restarted = await flotilla(directory, 'up', '--restart', 'who');
		await callersKnow('who@1', directory);
		isOver = true;
		await callers;
		assert.match(restarted.stdout, /^(who: process \d+ has replaced \d+\n){2}$/, restarted.stderr);
		const { stdout } = await flotilla(directory, 'status');
		assert.equal(stdout.match(/^processes +\d+ +.* who@1 +\S+ +\w\S* +-$/gm)?.length, 2, stdout);
		assert.match(stdout, /the gateway/);
		assert.doesNotMatch(stdout, /has ended/);
		assert.equal(await up.stop('SIGTERM'), 0);
		for (const one of seen) await gone(one);
		assert.ok(!existsSync(join(directory, '.flotilla/processes.instances.json')));
	});
});

/** Otherwise the restart of the next process would leave its callers without a reachable one. */
async function callersKnow(service: string, directory: string): Promise<void> {
	const ports = findOperationsPorts(join(directory, '.flotilla'));
	const processes = await statusOf(ports);
	const running = processes.filter(({ serves }) => serves.includes(service));
	const known = processes.flatMap(({ links }) => links.filter((link) => link.service === service));
	for (const { endpoint } of running) {
		const isKnown = known.some((link) => link.endpoint === endpoint);
		assert.ok(isKnown, `${endpoint} is not in ${JSON.stringify(known)}`);
	}
}

/** An app that leaves its only service to an external process, whose address the registry repeats. */
const GATEWAY = `
import { app, contract } from 'flotilla';
import { z } from 'zod';

const Who = contract('who', { version: 1, queries: { am: { output: z.object({ i: z.int() }) } } });
export default app('gateway-alone', [], { external: [Who] });
`;

test('an app whose services run elsewhere has a gateway, and lists them to others', async () => {
	const listed = { who: [{ host: '127.0.0.1', port: 7400 }] };
	const files = { 'app.ts': GATEWAY, 'others.json': JSON.stringify(listed) };
	await inDirectory(files, async (directory) => {
		const place = { directory, variables: { FLOTILLA_REGISTRY: 'others.json' } };
		await using up = new RunningCommand(place, 'up', '--port', '0');
		assert.equal((await fetch(`${await up.url()}/openapi.json`)).status, 200);
		const instances = readFileSync(
			join(directory, '.flotilla/gateway-alone.instances.json'),
			'utf8',
		);
		assert.deepEqual(JSON.parse(instances), { 'who@1': listed.who });
		assert.equal(await up.stop('SIGTERM'), 0);
	});
});

test('what cannot run is rejected before anything starts', async () => {
	await inDirectory({ 'app.ts': PROCESSES }, async (directory) => {
		const rejected = await flotilla(directory, 'up', '--instances', 'whom=2');
		assert.equal(rejected.code, 2);
		assert.match(rejected.stderr, /no service 'whom'/);
		assert.ok(!existsSync(join(directory, '.flotilla')));
	});
});

test('a second fleet in the same directory is rejected, and the first one keeps running', async () => {
	await inDirectory({ 'app.ts': PROCESSES }, async (directory) => {
		await using up = new RunningCommand({ directory }, 'up', '--port', '0');
		const url = await up.url();
		const second = await flotilla(directory, 'up', '--port', '0');
		assert.equal(second.code, 2, second.stdout);
		assert.match(second.stderr, /^FLOTILLA_LOCKED: Another `flotilla up` runs 'processes' in /);
		assert.equal((await fetch(`${url}/v1/ask`)).status, 200);
		const { port } = new URL(url);
		const other = await flotilla(directory, 'up', '--port', port, '--data', 'other');
		assert.equal(other.code, 2, other.stdout);
		assert.match(other.stderr, /^FLOTILLA_ADDRESS_IN_USE: Another process uses port \d+/);
		assert.equal(await up.stop('SIGTERM'), 0);
	});
});

test('a configuration that no process would accept is rejected once', async () => {
	const config = 'export default { port: 0, policies: { whom: { concurrency: 2 } } };';
	const files = { 'app.ts': PROCESSES, 'flotilla.config.ts': config };
	await inDirectory(files, async (directory) => {
		const rejected = await flotilla(directory, 'up');
		assert.equal(rejected.code, 2);
		assert.match(
			rejected.stderr,
			/^FLOTILLA_CONFIGURATION: .*'whom'.* Did you mean 'who'\?[^\n]*\n$/,
		);
		const { stderr } = await flotilla(
			directory,
			'up',
			'--database',
			'postgres://localhost:99999/a',
		);
		assert.match(stderr, /^FLOTILLA_CONFIGURATION: .* invalid host or port[^\n]*\n$/);
		assert.ok(!existsSync(join(directory, '.flotilla')));
	});
});

test('a lock that lacks fields of the contracts is rejected once', async () => {
	const files = { 'app.ts': PROCESSES, 'contracts.lock.json': '{ "lock": 1, "contracts": {} }' };
	await inDirectory(files, async (directory) => {
		const { stderr } = await flotilla(directory, 'up', '--port', '0');
		assert.match(stderr, /^FLOTILLA_CONFIGURATION: contracts\.lock\.json lacks [^\n]*\n$/);
	});
});

test('commands find a fleet by its data directory, and report a frozen process', async () => {
	await inDirectory({ 'app.ts': PROCESSES }, async (directory) => {
		const place = ['--data', 'elsewhere'];
		await using up = new RunningCommand({ directory }, 'up', '--port', '0', ...place);
		await up.url();
		const called = await flotilla(directory, 'call', 'asker.ask', ...place);
		const who = JSON.parse(called.stdout).i as number;
		const restarted = await flotilla(directory, 'up', '--restart', 'asker', ...place);
		assert.match(restarted.stdout, /^asker: process \d+ has replaced \d+\n$/, restarted.stderr);
		process.kill(who, 'SIGSTOP');
		const { stdout } = await flotilla(directory, 'status', ...place);
		process.kill(who, 'SIGCONT');
		assert.match(stdout, /^processes .* asker@1 /m);
		assert.match(stdout, /elsewhere\/who-1 does not respond: no response within/);
		assert.equal(await up.stop('SIGTERM'), 0);
	});
});

/** An app with a call that needs another service late. */
const SLOW = PROCESSES.replace(
	'ask: () => call.who.am()',
	`ask: async () => {
		console.error('asked');
		await new Promise((done) => setTimeout(done, 6_000));
		return call.who.am();
	}`,
);

test('Ctrl-C in a terminal lets the calls in progress end', async () => {
	await inDirectory({ 'app.ts': SLOW }, async (directory) => {
		await using up = new RunningCommand({ directory, isForeground: true }, 'up', '--port', '0');
		const result = fetch(`${await up.url()}/v1/ask`);
		await up.says('stderr', /asked/);
		// A terminal sends it to the whole group.
		process.kill(-Number(up.child.pid), 'SIGINT');
		const response = await result;
		assert.equal(response.status, 200, await response.text());
		assert.equal(await up.ended(), 130);
	});
});

/** An app with a service that ends its process, quietly, before it runs. */
const BROKEN = PROCESSES.replace(
	'export default app(',
	`
const Broken = contract('broken', { version: 1 });
const broken = service(Broken, () => process.exit(0));
export default app(`,
).replace("'processes', [", "'processes', [broken,");

test('a service that cannot start is retried with backoff, and the others keep running', async () => {
	await inDirectory({ 'app.ts': BROKEN }, async (directory) => {
		await using up = new RunningCommand({ directory }, 'up', '--port', '0');
		await up.says('stdout', /^processes runs in 3 of 4 processes: who-1, asker-1, gateway$/m);
		assert.equal((await fetch(`${await up.url()}/v1/ask`)).status, 200);
		await up.says('stderr', /^broken-1 +ended with exit code 0, starts again in 0.2 s$/m);
		const { stdout } = await flotilla(directory, 'status');
		assert.match(
			stdout,
			/^broken-1 has ended with exit code 0, and `flotilla up` is starting it again/m,
		);
		assert.equal(await up.stop('SIGTERM'), 0);
	});
});

/** A service that works as long as its callers want. */
const BUSY = `
import { app, contract, service } from 'flotilla';
import { z } from 'zod';

const Hash = contract('hash', {
	version: 1,
	queries: { one: { output: z.object({ by: z.int() }), http: 'GET /one', auth: 'public' } },
});
const work = () => {
	for (const end = performance.now() + 50; performance.now() < end; );
	return { by: process.pid };
};
export default app('busy', [service(Hash, () => ({ queries: { one: work } }))]);
`;

test('a busy service gets another process, which takes its share of the calls', async () => {
	await inDirectory({ 'app.ts': BUSY }, async (directory) => {
		const options = ['--port', '0', '--instances', 'hash=1..2'];
		await using up = new RunningCommand({ directory }, 'up', ...options);
		const url = await up.url();
		const seen = new Set<number>();
		while (seen.size < 2) {
			const results = Array.from({ length: 4 }, () => fetch(`${url}/v1/one`));
			for (const result of await Promise.all(results)) {
				seen.add(((await result.json()) as { readonly by: number }).by);
			}
		}
		await up.says('stderr', /^hash-2 +hash scales from 1 to 2: \d+ % busy(?:, panic)?$/m);
		assert.equal(await up.stop('SIGTERM'), 0);
		for (const one of seen) await gone(one);
	});
});

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { z } from 'zod';
import { contract } from '../contract/contract.ts';
import type { FlotillaError } from '../errors/flotilla-error.ts';
import type { Address } from '../host/network.ts';
import { staticRegistry } from '../host/registry.ts';
import { app } from '../service/app.ts';
import { service } from '../service/service.ts';
import type { Fleet } from './fleet.ts';
import { run } from './run.ts';

const Text = z.object({ text: z.string() });
const Echo = contract('echo', { version: 1, queries: { say: { input: Text, output: Text } } });
const echo = app('echo', [service(Echo, () => ({ queries: { say: (input) => input } }))]);

const token = 'a secret of the test';

test('a rolling restart of two instances fails no call', async () => {
	await using opened = new AsyncDisposableStack();
	const directory = await mkdtemp(join(tmpdir(), 'rolling-'));
	opened.defer(() => rm(directory, { recursive: true, force: true }));
	const start = (name: string, port: number): Promise<Fleet> =>
		run(echo, {
			dataDir: join(directory, name),
			logLevel: 'error',
			transport: { registry: staticRegistry({}), listen: { host: '127.0.0.1', port }, token },
		});
	const names = ['one', 'two'];
	const running = await Promise.all(names.map((name) => start(name, 0)));
	opened.defer(async () => void (await Promise.all(running.map((fleet) => fleet.close()))));
	const addresses = running.map(({ address }) => address as Address);
	const caller = opened.use(
		await run(echo, {
			dataDir: join(directory, 'caller'),
			logLevel: 'error',
			serve: [],
			transport: { registry: staticRegistry({ echo: addresses }), token },
		}),
	);
	const client = caller.client(Echo);
	const failures: string[] = [];
	let isOver = false;
	let results = 0;
	const callers = Array.from({ length: 20 }, async () => {
		while (!isOver) {
			await client.say({ text: 'hello' }).then(
				() => results++,
				(error: FlotillaError) => failures.push(error.code),
			);
		}
	});
	for (let round = 0; round < 3; round++) {
		for (const [index, name] of names.entries()) {
			await running[index]?.close();
			running[index] = await start(name, (addresses[index] as Address).port);
			const enough = results + 100;
			while (results < enough && failures.length === 0) await turn();
		}
	}
	isOver = true;
	await Promise.all(callers);
	assert.deepEqual(failures, []);
});

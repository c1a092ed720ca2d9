// A standby has work in each unfinished state. The primary finishes all of it, and then the standby takes its place.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { app, contract, service } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { run } from 'flotilla/run';
import { z } from 'zod';
import {
	startPooler,
	withoutPooler,
} from '../../../packages/engines/postgres/src/testing-pooler.ts';
import {
	runAsAdministrator,
	testServers,
} from '../../../packages/engines/postgres/src/testing-server.ts';
import { eventually, openPlaces, skip, url } from './testing-places.ts';

const places = openPlaces();
after(() => places.disposeAsync());

const Id = z.object({ id: z.string() });
const Works = contract('works', {
	version: 1,
	commands: {
		begin: {},
		job: { input: Id },
		single: { input: Id, concurrency: 1 },
		saga: { input: Id },
	},
	events: { begun: { data: Id, key: 'id' } },
});
const Readers = contract('readers', { version: 1 });

const running = ['running job', 'running saga', 'running delivery'];
const leading = ['limiting job', 'leading job', 'awaited saga'];
const failing = ['retrying job', 'retrying saga', 'retrying delivery'];
const behind = ['limited job', 'ordered job', 'job after a saga'];
const all = [...running, ...leading, ...failing, ...behind].sort();

/** No work takes effect before `open`: it waits, or fails if its name says so. */
function heldApp() {
	const gate = Promise.withResolvers<void>();
	const reached = new Set<string>();
	let isOpen = false;
	const reach = (id: string): void => {
		reached.add(id);
		if (!isOpen && failing.includes(id)) throw new Error('The gate is closed.');
	};
	const pass = async (id: string): Promise<void> => {
		reach(id);
		await gate.promise;
	};
	const migrations = [{ name: '0001', sql: 'create table done (id text not null)' }];
	const works = service(Works, { needs: { works: Works }, migrations }, ({ tx, saga }) => {
		const job = async ({ id }: z.infer<typeof Id>): Promise<void> => {
			await pass(id);
			await tx(async (t) => void (await t.run`insert into done values (${id})`));
		};
		return {
			commands: {
				begin: () =>
					tx(async (t) => {
						const { works } = t.enqueue;
						for (const id of ['running job', 'retrying job']) works.job({ id });
						for (const id of ['limiting job', 'limited job']) works.single({ id });
						for (const id of ['leading job', 'ordered job']) works.job({ id }, { key: 'a' });
						works.saga({ id: 'awaited saga' }, { key: 'b' });
						works.job({ id: 'job after a saga' }, { key: 'b' });
						for (const id of ['running saga', 'retrying saga']) await t.startSaga.saga({ id });
						for (const id of ['retrying delivery', 'running delivery']) t.emit.begun({ id });
					}),
				job,
				single: job,
				saga: ({ id }) =>
					saga(async (s) => {
						await s.step('pass', () => pass(id));
						await s.tx('note', async (t) => void (await t.run`insert into done values (${id})`));
					}),
			},
		};
	});
	const readers = service(Readers, { needs: { works: Works }, migrations }, () => ({
		on: {
			works: {
				begun: async ({ id }, { t }) => {
					reach(id);
					// A subscriber may await only its own statements.
					while (!isOpen) await t.run`select pg_sleep(0.05)`;
					await t.run`insert into done values (${id})`;
				},
			},
		},
	}));
	const open = (): void => {
		isOpen = true;
		gate.resolve();
	};
	return { app: app('held', [works, readers]), reached, open };
}

async function column(server: string, query: string): Promise<readonly string[]> {
	return (await runAsAdministrator(server, query)).map((row) => String(Object.values(row)[0]));
}

const doneOn = (server: string) =>
	column(server, 'select id from works.done union all select id from readers.done');

async function assertFinished(server: string): Promise<void> {
	assert.deepEqual(await column(server, 'select input from works.flotilla_jobs'), []);
	assert.deepEqual((await doneOn(server)).toSorted(), all);
}

for (const isPooled of [false, true]) {
	test(`work that a lost primary has finished takes effect once on its standby${isPooled ? ', behind a pooler' : ''}`, {
		skip: skip || (isPooled && withoutPooler),
	}, async (t) => {
		await using servers = await testServers(url ?? '');
		if (servers === undefined) return t.skip('the server binaries are elsewhere');
		const primary = await servers.start(['fsync=off']);
		const standby = await servers.follow(primary);
		await using pooler = isPooled
			? await startPooler(primary.url, 'pool_mode = transaction', 'server_login_retry = 1')
			: undefined;
		const both = `postgres://postgres@127.0.0.1:${primary.port},127.0.0.1:${standby.port}/postgres`;
		const databases = postgres({ url: pooler?.url ?? both, layout: 'schema' });
		const { app, reached, open } = heldApp();
		const host = { ...nodeHost(), logs: { write() {}, flush: async () => {} } };
		const start = () => run(app, { dataDir: places.newPath(), databases, host });
		await using first = await start();
		await using _second = await start();
		using _gate = { [Symbol.dispose]: open };

		await first.client(Works).begin();
		await eventually(async () => {
			assert.equal(reached.size, all.length - behind.length);
			assert.deepEqual(
				new Set(await column(standby.url, 'select state from works.flotilla_jobs')),
				new Set(['running', 'retrying', 'awaiting', 'due', 'behind']),
			);
		});
		// From now on the standby misses all commits.
		await runAsAdministrator(standby.url, 'select pg_promote()');
		open();
		await eventually(() => assertFinished(primary.url));
		assert.deepEqual(await doneOn(standby.url), []);

		await (pooler ? pooler.redirect(standby.port) : primary.kill());
		await eventually(() => assertFinished(standby.url));
	});
}

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import {
	adminClient,
	allPages,
	connectAdmin,
	EventsAdmin,
	JobsAdmin,
	ProcessesAdmin,
} from 'flotilla/admin';
import { describeOperations } from 'flotilla/internal/admin';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { NotesAdmin, notes } from '../../../packages/flotilla/src/admin/testing-notes.ts';
import { databasesOn } from '../../topologies/calls/testing-processes.ts';

const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
const options = { skip: url === '' && 'FLOTILLA_POSTGRES_URL is not set', timeout: 60_000 };

const Key = z.object({ key: z.string() });
const Desk = contract('desk', {
	version: 1,
	commands: { plan: { input: Key } },
	events: { planned: { data: Key, key: 'key' } },
});
const Mail = contract('mail', { version: 1, commands: { remind: { idempotent: true } } });
const mail = service(Mail, () => ({ commands: { remind: () => {} } }));
const desk = service(Desk, { migrations: [], needs: { mail: Mail }, uses: [notes] }, ({ tx }) => ({
	commands: {
		plan: (input) =>
			tx((t) => {
				t.emit.planned(input);
				for (let count = 0; count < 30; count++)
					t.enqueue.mail.remind(undefined, { delayMs: 3_600_000 });
			}),
	},
}));

test(
	'instances on PostgreSQL find each other in its registry, and every list pages through their shared data once',
	options,
	async () => {
		await using opened = new AsyncDisposableStack();
		const directory = opened.use(mkdtempDisposableSync(join(tmpdir(), 'admin-'))).path;
		const server = { url, prefix: `test_${randomBytes(4).toString('hex')}_` };
		const database = await databasesOn(server).open('desk', { directory });
		opened.defer(() => database.close());
		const drop = `drop schema if exists ${server.prefix}desk, ${server.prefix}flotilla_registry cascade`;
		opened.defer(() => database.exclusive((session) => session.script(drop)));
		const token = 'a-secret-of-the-operators';
		const start = async (instance: string) =>
			opened.use(
				await run(app('office', [desk, mail]), {
					dataDir: join(directory, instance),
					databases: databasesOn(server),
					transport: {
						instance,
						listen: { host: '127.0.0.1', port: 0 },
						token: 'the token of the fleet',
					},
					adminToken: token,
					logLevel: 'error',
				}),
			);
		const [first, second] = [await start('first'), await start('second')];
		const connection = connectAdmin({ url: first.operationsUrl ?? '', token });
		const processes = await adminClient(ProcessesAdmin, connection).list({});
		assert.deepEqual(
			processes.items.map(({ instance }) => instance),
			['first', 'second'],
		);

		// The collation of a server may order these differently than JavaScript.
		const keys = ['a', 'B', 'ä', '_c', 'Z'];
		const client = adminClient(NotesAdmin, connection);
		for (const key of keys) {
			await second.client(Desk).plan({ key });
			await client.add({ text: key });
		}
		const texts = (await allPages((page) => client.list({}, page), { limit: 2 })).items.map(
			({ text }) => text,
		);
		assert.deepEqual(texts.toSorted(), keys.toSorted());
		const jobs = adminClient(JobsAdmin, connection);
		const { items } = await allPages((page) => jobs.list({ failing: false }, page), { limit: 40 });
		assert.deepEqual([items.length, new Set(items.map(({ id }) => id)).size], [150, 150]);
		const events = adminClient(EventsAdmin, connection);
		while ((await events.log({ key: 'Z' })).items.length === 0);
		const last = await allPages((page) => events.log({ last: 3 }, page), { limit: 2 });
		assert.deepEqual(
			last.items.map(({ orderingKey }) => orderingKey),
			keys.slice(2),
		);

		const { items: operations } = await describeOperations(connection);
		for (const { contract: of, name, kind, input } of operations) {
			if (kind === 'query' && input.required === undefined) {
				assert.deepEqual((await connection.admin(`${of}/${name}`)).failures, [], `${of}/${name}`);
			}
		}
	},
);

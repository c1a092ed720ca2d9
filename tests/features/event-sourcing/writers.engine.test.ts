import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { sql } from 'flotilla';
import { run } from 'flotilla/run';
import club from '../../simulation/platform/members/app.ts';
import { Members } from '../../simulation/platform/members/contracts.ts';
import { databasesOn } from '../../topologies/calls/testing-processes.ts';

const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
const options = { skip: url === '' && 'FLOTILLA_POSTGRES_URL is not set', timeout: 180_000 };
const launcher = join(import.meta.dirname, '../../../packages/flotilla/bin/flotilla.js');
const writers = Array.from({ length: 16 }, (_, writer) => writer);

test(
	'16 writers in two instances on PostgreSQL lose no version, and an erasure among them holds',
	options,
	async () => {
		await using opened = new AsyncDisposableStack();
		const directory = opened.use(mkdtempDisposableSync(join(tmpdir(), 'writers-'))).path;
		const server = { url, prefix: `test_${randomBytes(4).toString('hex')}_` };
		const database = await databasesOn(server).open('members', { directory });
		opened.defer(() => database.close());
		const drop = `drop schema if exists ${server.prefix}members, ${server.prefix}letters cascade`;
		opened.defer(() => database.exclusive((session) => session.script(drop)));
		const start = async (name: string) => {
			const fleet = await run(club, {
				dataDir: join(directory, name),
				databases: databasesOn(server),
				limits: { databaseConnections: 4 },
				logLevel: 'error',
			});
			return opened.use(fleet).client(Members);
		};
		const [one, other] = [await start('one'), await start('other')];
		const patient = { timeoutMs: 120_000 };
		const clientOf = (writer: number) => (writer % 2 === 0 ? one : other);

		const created = await Promise.all(
			writers.map((writer) =>
				clientOf(writer).try.stamp({ id: 'hot', times: 1, expect: 0 }, patient),
			),
		);
		assert.deepEqual(
			created.flatMap((result) => (result.ok ? [] : result.error.code)),
			Array(15).fill('stale'),
		);
		await one.sign({ id: 'hot', person: 'ada', name: 'Lovelace' });
		const versions = new Set<number>();
		const write = async (writer: number): Promise<void> => {
			for (let round = 1; round <= 8; round++) {
				const { version, points } = await clientOf(writer).stamp({ id: 'hot', times: 1 }, patient);
				assert.equal(points, version);
				versions.add(version);
				assert.equal(
					(await clientOf(writer + round).stamp({ id: `w${writer}`, times: 1 }, patient)).points,
					round,
				);
				if (writer === 0 && round === 4) await one.forget({ person: 'ada' }, patient);
			}
		};
		await Promise.all(writers.map(write));
		assert.equal(versions.size, 128);
		assert.deepEqual(await other.card({ id: 'hot' }), { points: 130, version: 130, worth: 1 });
		const copies = sql`select key from flotilla_once where value like '%Lovelace%'`;
		assert.deepEqual((await database.snapshot((session) => session.query(copies))).rows, []);

		// A COMMIT that loses a conflict leaves a gap, so the last position may be above the number of events.
		const end = sql`select count(position) as events, max(position) as head from flotilla_log`;
		const [{ events, head } = {}] = (await database.snapshot((session) => session.query(end))).rows;
		assert.equal(events, 259);
		const sealed = sql`select 1 from flotilla_seals where position = ${Number(head)}`;
		while ((await database.snapshot((session) => session.query(sealed))).rows.length === 0);
		const { stdout } = await promisify(execFile)(process.execPath, [
			launcher,
			'events',
			'verify',
			'--data',
			directory,
		]);
		assert.match(
			stdout,
			new RegExp(`^members: 258 events, intact. Head: members:${head}:\\w{64}\n$`),
		);
	},
);

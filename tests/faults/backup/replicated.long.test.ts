import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import {
	cpSync,
	existsSync,
	mkdirSync,
	readdirSync,
	readFileSync,
	rmSync,
	writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { after, test } from 'node:test';
import { promisify } from 'node:util';
import { backUp, type CopyProgress, move, restore } from '@flotilla/server/backup';
import { app, contract, service } from 'flotilla';
import { adminClient, ReplicationAdmin } from 'flotilla/admin';
import { migrateApp } from 'flotilla/internal/run';
import { replicated } from 'flotilla/replication';
import { type Fleet, run } from 'flotilla/run';
import { until } from '../../features/telemetry/testing-telemetry.ts';
import club, { Letters, Members } from './testing-club.ts';
import { groupIn, openPlaces, type Place, skip } from './testing-places.ts';

const places = openPlaces();
after(() => places.disposeAsync());
const mismatch = { code: 'FLOTILLA_DATA_MISMATCH' };

/** Retries through elections. */
const enrol = (fleet: Fleet, name: string) =>
	until(() =>
		fleet.client(Members).join({ name, delayMs: 500 }, { idempotencyKey: name }).catch(ifTransient),
	);

function ifTransient(error: Error): undefined {
	assert.match(error.message, /UNAVAILABLE|COMMIT_UNKNOWN|DEADLINE_EXCEEDED/);
}

async function expectMembers(fleet: Fleet, names: readonly string[]): Promise<void> {
	const letters = [
		...names.flatMap((name) => [`${name} event`, `${name} job`, `${name} saga`]),
		'first',
	];
	const all = await until(async () => {
		const sent = await fleet.client(Letters).list().catch(ifTransient);
		return letters.every((letter) => sent?.includes(letter)) && sent;
	});
	assert.deepEqual(all, letters.toSorted());
	assert.equal(await fleet.client(Members).visits(), 1);
}

async function withAda(place: Place): Promise<string> {
	await using fleet = await run(club, place);
	await fleet.client(Members).visit();
	return await enrol(fleet, 'ada');
}

function flotilla(command: string, subject: string, ...flags: string[]) {
	return launch(command, subject, join(import.meta.dirname, 'testing-club.ts'), ...flags);
}

function launch(...args: string[]) {
	const launcher = join(import.meta.dirname, '../../../packages/flotilla/bin/flotilla.js');
	return promisify(execFile)(process.execPath, ['--conditions=flotilla-src', launcher, ...args]);
}

const [origin, file] = [places.embedded(), places.newPath()];
await withAda(origin);
await backUp(club, file, origin);

test('the command moves an app into a group of Raft, and out of it with the writes that a member has missed', async () => {
	const place = places.embedded();
	const group = await groupIn(place.dataDir);
	const id = await withAda(place);
	await flotilla('move', group.list, '--data', place.dataDir);
	await assert.rejects(run(club, place), mismatch);
	const databases = replicated({ member: 'a', members: group.list });
	await assert.rejects(
		run(club, { ...place, databases, transport: { token: 'the token of this test' } }),
		/would start empty/,
	);
	{
		await using running = await group.startAll(club);
		assert.equal(await enrol(running.b, 'ada'), id);
		await expectMembers(running.c, ['ada']);
		await running.a.close();
		await enrol(running.b, 'bob');
		await assert.rejects(move(club, { ...group.location, to: 'embedded' }), {
			code: 'FLOTILLA_LOCKED',
		});
	}
	const copied = (await groupIn(places.newPath())).location;
	cpSync(place.dataDir, copied.dataDir, { recursive: true });
	const identities = () =>
		copied.memberDirs.map((one) => readFileSync(join(one, 'replicated/log/member.json'), 'utf8'));
	const before = identities();
	await backUp(club, places.newPath(), copied);
	assert.deepEqual(identities(), before, 'a backup of copied directories has replaced a member');
	// As if the members had been brought from their machines.
	rmSync(join(place.dataDir, 'members.shared'), { force: true });
	await flotilla('move', 'sqlite', '--data', place.dataDir, '--members', group.list);
	await assert.rejects(group.start(club, 'a'), mismatch);
	for (const one of group.location.memberDirs) rmSync(one, { recursive: true });
	await using fleet = await run(club, place);
	await expectMembers(fleet, ['ada', 'bob']);
});

test('the command restores members where up starts them, also if the app has a directory elsewhere', async () => {
	const project = places.newPath();
	const { list: members } = await groupIn(project);
	const config = { members, appDir: places.newPath() };
	mkdirSync(project);
	for (const [name, text] of Object.entries({
		'package.json': '{ "type": "module" }',
		'app.ts': `export { default } from '${import.meta.resolve('./testing-club.ts')}';`,
		'flotilla.config.ts': `export default ${JSON.stringify(config)};`,
	}))
		writeFileSync(join(project, name), text);
	await launch('restore', file, project);
	const expected = ['a', 'b', 'c'].map((member) => `${club.name}-${member}`);
	assert.deepEqual(readdirSync(join(project, '.flotilla')), expected);
});

test('an app moves from PostgreSQL into a group of Paxos, and back', { skip }, async () => {
	const place = await places.onServer();
	const { location, startAll } = await groupIn(place.dataDir, 'paxos');
	await withAda(place);
	await move(club, { ...place, to: { memberDirs: location.memberDirs } });
	{
		await using running = await startAll(club);
		await enrol(running.c, 'bob');
	}
	await move(club, { ...location, to: place.databases, overwrite: true });
	await using fleet = await run(club, place);
	await expectMembers(fleet, ['ada', 'bob']);
});

test('members that are restored one by one found a group', async (t) => {
	const { location, start, startAll } = await groupIn(places.newPath());
	const only = (name: string) => ({ ...location, memberDirs: [join(location.dataDir, name)] });
	// As a kill would leave it.
	const onProgress = ({ phase }: CopyProgress) => {
		if (phase !== 'restoring' || existsSync(join(location.dataDir, 'b'))) return;
		cpSync(join(location.dataDir, 'a'), join(location.dataDir, 'b'), { recursive: true });
	};
	await restore(club, file, { ...only('a'), onProgress });
	await assert.rejects(start(club, 'b'), /incomplete restore/);
	for (const name of 'bc') await restore(club, file, only(name));
	await assert.rejects(restore(club, file, location), /--overwrite/);
	const skipping = { ...location, overwrite: true, skip: ['letters.letters'] };
	await assert.rejects(restore(club, file, skipping), /would lose the rows of letters.letters/);
	await using running = await startAll(club);
	await expectMembers(running.a, ['ada']);
	const copy = join(location.dataDir, 'c.copy');

	await t.test('a member confirms only databases that show one position of the log', async () => {
		const ask = async (entries = {}) =>
			(await adminClient(ReplicationAdmin, running.a).position({ entries }, { instance: 'a' }))
				.items[0];
		const { entries } = (await ask()) ?? {};
		assert.equal((await ask({ members: 1, letters: 1 }))?.isOneMoment, true);
		// The letters of the saga, without its steps.
		assert.equal((await ask({ ...entries, members: 1 }))?.isOneMoment, false);
	});
	await t.test('a copy of a running member is not taken for that member', async () => {
		cpSync(join(location.dataDir, 'c'), copy, {
			recursive: true,
			filter: (path) => !/lock$|\.new$/.test(path),
		});
		await enrol(running.a, 'bob');
		await assert.rejects(backUp(club, places.newPath(), only('c.copy')), /older copy/);
	});
	await t.test('one restored member does not join a group that has moved on', async () => {
		await running.c.close();
		await restore(club, file, { ...only('c'), overwrite: true });
		await assert.rejects(start(club, 'c'), /c was restored .* but its group exists already/);
	});
	await t.test('a member on an older copy rejoins, and keeps none of its rows', async () => {
		rmSync(join(location.dataDir, 'c/replicated'), { recursive: true });
		cpSync(join(copy, 'replicated'), join(location.dataDir, 'c/replicated'), { recursive: true });
		{
			using letters = new DatabaseSync(join(location.dataDir, 'c/replicated/letters.sqlite'));
			letters.exec("insert into letters values ('torn copy', 'torn')");
		}
		await using c = await start(club, 'c');
		await expectMembers(c, ['ada', 'bob']);
	});
	await t.test('without a majority, a backup fails or warns', async () => {
		const snapshot = places.newPath();
		await running.b.close();
		await assert.rejects(backUp(club, snapshot, location), /no response from a majority/);
		await assert.rejects(backUp(club, snapshot, only('b')), /directories of all 3 members/);
		const { warnings } = await backUp(club, snapshot, { ...only('b'), allowStale: true });
		assert.match(`${warnings}`, /may lack acknowledged writes/);
	});
	await t.test('a stopped group needs no warning', async () => {
		await running.a.close();
		assert.deepEqual((await backUp(club, places.newPath(), location)).warnings, []);
	});
});

test('an event that had no position yet is delivered after a restore into SQLite', async () => {
	const [source, target, snapshot] = [places.embedded(), places.embedded(), places.newPath()];
	await withAda(source);
	{
		// As a group commits it.
		using members = new DatabaseSync(join(source.dataDir, 'members.sqlite'));
		members.exec(`
			insert into flotilla_log (is_pending, id, event, ordering_key, key_hash, data, context, emitted_at_ms, schema_version)
			select 1, 'pending', event, 'bob', key_hash, '{"name":"bob"}', context, emitted_at_ms, schema_version from flotilla_log`);
	}
	await backUp(club, snapshot, source);
	await restore(club, snapshot, target);
	await using fleet = await run(club, target);
	await until(async () => (await fleet.client(Letters).list()).includes('bob event'));
});

test('data that a group cannot replicate stays where it is', async () => {
	for (const [sql, problem] of [
		['create table things (id text)', /things, which has no primary key/],
		[
			'create table things (id text primary key); insert into things values (null)',
			/null in its primary key/,
		],
		['create virtual table words using fts5(word)', /virtual table words/],
		[
			'create table things (id text primary key); create trigger noting after insert on things begin select 1; end',
			/trigger noting/,
		],
	] as const) {
		const options = {
			migrations: [{ name: '0001', sql }],
			database: { dialect: 'sqlite' },
		} as const;
		const things = app('things', [
			service(contract('things', { version: 1 }), options, () => ({})),
		]);
		const { dataDir, memberDirs } = (await groupIn(places.newPath())).location;
		await migrateApp(things, { dataDir });
		await assert.rejects(move(things, { dataDir, to: { memberDirs } }), problem);
		assert.deepEqual(await migrateApp(things, { dataDir }), []);
		assert.equal(existsSync(join(dataDir, 'a/replicated.partial')), false);
	}
});

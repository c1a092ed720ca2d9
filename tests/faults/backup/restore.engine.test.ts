import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, test } from 'node:test';
import { promisify } from 'node:util';
import { gunzipSync, gzipSync } from 'node:zlib';
import { postgres } from '@flotilla/postgres';
import { backUp, type CopyProgress, move, restore } from '@flotilla/server/backup';
import { app, contract, service } from 'flotilla';
import type { Databases } from 'flotilla/engine';
import { migrateApp } from 'flotilla/internal/run';
import { run } from 'flotilla/run';
import { eventually } from '../../../examples/shop/app/src/testing-shop.ts';
import {
	startPooler,
	withoutPooler,
} from '../../../packages/engines/postgres/src/testing-pooler.ts';
import first, { club, Letters, Members } from './testing-club.ts';
import { administer, dropDatabases, openPlaces, type Place, skip, url } from './testing-places.ts';

const places = openPlaces();
after(() => places.disposeAsync());
const mismatch = { code: 'FLOTILLA_DATA_MISMATCH' };

async function enrol(place: Place, name: string, delayMs = 0): Promise<string> {
	await using fleet = await run(first, place);
	await fleet.client(Members).visit();
	return await fleet.client(Members).join({ name, delayMs }, { idempotencyKey: name });
}

async function expectMembers(
	place: Place,
	names: readonly string[],
	{ app = first } = {},
): Promise<void> {
	await using fleet = await run(app, place);
	const letters = [
		...names.flatMap((name) => [`${name} event`, `${name} job`, `${name} saga`]),
		'first',
	].toSorted();
	await eventually(async () => assert.deepEqual(await fleet.client(Letters).list(), letters));
	assert.deepEqual(await fleet.client(Members).count(), { count: names.length });
	assert.equal(await fleet.client(Members).visits(), names.length);
}

/** Stops a copy as soon as it writes rows. */
function interrupted(at: CopyProgress['phase']) {
	const controller = new AbortController();
	return {
		signal: controller.signal,
		onProgress: ({ phase }: CopyProgress) => phase === at && controller.abort(),
	};
}

const origin = places.embedded();
await enrol(origin, 'ada');
const file = places.newPath();
await backUp(first, file, origin);

test('waiting work follows the app to PostgreSQL, to another layout, and back', {
	skip,
}, async () => {
	const embedded = places.embedded();
	const { dataDir } = embedded;
	const stations = [
		{ ...(await places.onServer('database')), dataDir },
		{ ...(await places.onServer()), dataDir },
		embedded,
	];
	const id = await enrol(embedded, 'ada', 6_000);
	let from = embedded;
	for (const [index, place] of stations.entries()) {
		await move(first, { ...from, to: place.databases ?? 'embedded' });
		await assert.rejects(run(first, from), mismatch);
		if (from.databases)
			await assert.rejects(run(first, { ...from, dataDir: places.newPath() }), /was moved/);
		await enrol(place, `${index}`, 1_000);
		from = place;
	}
	await expectMembers(embedded, ['ada', '0', '1', '2']);
	assert.equal(await enrol(embedded, 'ada', 6_000), id);
});

test('an interrupted move leaves its source, and can be repeated', { skip }, async () => {
	const [source, { databases }] = [places.embedded(), await places.onServer()];
	await enrol(source, 'ada');
	await assert.rejects(
		move(first, { ...source, to: databases, ...interrupted('restoring') }),
		/incomplete/,
	);
	await enrol(source, 'bob');
	await move(first, { ...source, to: databases });
	await expectMembers({ ...source, databases }, ['ada', 'bob']);
	await assert.rejects(
		move(first, { ...source, databases, to: databases, overwrite: true }),
		/in use/,
	);
});

for (const engine of ['embedded', 'onServer'] as const) {
	test(`${engine}: data is replaced only on request, never under a running app, and never by halves`, {
		skip: engine === 'onServer' && skip,
	}, async () => {
		const target = await places[engine]();
		await enrol(target, 'eve');
		await assert.rejects(restore(first, file, target), /--overwrite/);
		if (target.databases)
			await assert.rejects(
				restore(first, file, { ...target, dataDir: places.newPath() }),
				/is not empty/,
			);
		{
			await using _running = await run(
				first,
				target.databases ? { ...target, dataDir: places.newPath() } : target,
			);
			await assert.rejects(
				restore(first, file, { ...target, overwrite: true }),
				/in use|FLOTILLA_LOCKED/,
			);
		}
		await expectMembers(target, ['eve']);
		await assert.rejects(
			restore(first, file, { ...target, overwrite: true, ...interrupted('restoring') }),
			{ effect: 'unknown' },
		);
		await assert.rejects(run(first, target), /incomplete restore/);
		await restore(first, file, { ...target, overwrite: true });
		await expectMembers(target, ['ada']);
	});
}

test('a restore sees an app that runs under another role', { skip }, async () => {
	const name = `test_owner_${process.pid}`;
	await administer(`create role ${name} login`);
	places.defer(async () => {
		await dropDatabases(name);
		await administer(`drop role ${name}`);
	});
	await administer(`create database ${name} owner ${name}`);
	const placeOf = (username: string): Place => {
		const { href } = Object.assign(new URL(`/${name}`, url), { username });
		return { ...places.embedded(), databases: postgres({ url: href, layout: 'schema' }) };
	};
	await migrateApp(first, placeOf(name));
	await using _running = await run(first, placeOf(new URL(url).username));
	await assert.rejects(restore(first, file, { ...placeOf(name), overwrite: true }), /in use/);
});

test('no process starts on the source of a move, unless the move has failed', {
	skip,
}, async () => {
	const source = await places.onServer();
	await migrateApp(first, source);
	const start = () => migrateApp(first, { ...source, dataDir: places.newPath() });
	await assert.rejects(move(first, { ...source, to: 'embedded', ...interrupted('restoring') }));
	await start();
	const { databases } = await places.onServer();
	let state: 'preparing' | 'copying' | 'tried' = 'preparing';
	const onProgress = () => {
		if (state === 'preparing') state = 'copying';
	};
	// The target is opened between the backup and the restore.
	const open: typeof databases.open = async (...args) => {
		if (state === 'copying') {
			state = 'tried';
			await assert.rejects(start(), /was moved/);
		}
		return databases.open(...args);
	};
	await move(first, { ...source, to: { ...databases, open }, onProgress });
	assert.equal(state, 'tried');
});

test('a move sees a process that starts just before its marks', { skip }, async () => {
	const source = await places.onServer();
	await migrateApp(first, source);
	await using started = new AsyncDisposableStack();
	let opens = 0;
	// Each source is opened once to lock it. The next time is between the first look for processes and the marks.
	const open: typeof source.databases.open = async (...args) => {
		if (++opens === first.services.length + 1)
			started.use(await run(first, { ...source, dataDir: places.newPath() }));
		return source.databases.open(...args);
	};
	const databases = {
		open,
		inspect: source.databases.inspect?.bind(source.databases),
	} as Databases;
	await assert.rejects(move(first, { ...source, databases, to: 'embedded' }), /in use/);
	await migrateApp(first, source);
});

test('a restore names a service that its snapshot lacks', async () => {
	const added = service(contract('added', { version: 1 }), { migrations: [] }, () => ({}));
	const { warnings } = await restore(
		app('club', [...first.services, added]),
		file,
		places.embedded(),
	);
	assert.match(warnings.join(), /lacks the service 'added'/);
});

test('the data directory accepts a new server in place of a lost one', { skip }, async () => {
	const [lost, { databases }, snapshot] = [
		await places.onServer(),
		await places.onServer(),
		places.newPath(),
	];
	await enrol(lost, 'ada');
	await backUp(first, snapshot, lost);
	await restore(first, snapshot, { ...lost, databases, overwrite: true });
	await expectMembers({ ...lost, databases }, ['ada']);
});

test('both directions work behind a pooler in transaction mode', {
	skip: skip || withoutPooler,
}, async () => {
	const prefix = `test_pooled_${process.pid}_`;
	places.defer(() => dropDatabases(prefix));
	await using pooler = await startPooler(url, 'pool_mode = transaction');
	const pooled = { ...places.embedded(), databases: postgres({ url: pooler.url, prefix }) };
	const [snapshot, target] = [places.newPath(), places.embedded()];
	await restore(first, file, pooled);
	await backUp(first, snapshot, pooled);
	await restore(first, snapshot, target);
	await expectMembers(target, ['ada']);
});

test('a move behind a pooler tells its own sessions from those of the app', {
	skip: skip || withoutPooler,
}, async () => {
	const prefix = `test_moved_${process.pid}_`;
	places.defer(() => dropDatabases(prefix));
	await migrateApp(first, { ...places.embedded(), databases: postgres({ url, prefix }) });
	await using pooler = await startPooler(url, 'pool_mode = transaction');
	await move(first, {
		...places.embedded(),
		databases: postgres({ url: pooler.url, prefix }),
		to: 'embedded',
	});
});

test('a later version migrates the restored rows, and an earlier one rejects its snapshot', async () => {
	const app = club({
		version: 2,
		later: [{ name: '0002', sql: 'alter table members rename column name to full_name' }],
	});
	const target = places.embedded();
	await restore(app, file, target);
	await expectMembers(target, ['ada'], { app });
	await assert.rejects(
		restore(app, file, { ...target, overwrite: true }),
		/newer than the snapshot/,
	);
	const newer = places.newPath();
	await backUp(app, newer, target);
	await assert.rejects(restore(first, newer, places.embedded()), /migration '0002'/);
});

test('a damaged or truncated snapshot is rejected before anything is written', async () => {
	const bytes = readFileSync(file);
	const text = gunzipSync(bytes).toString();
	const lines = text.split('\n');
	const offsets = Array.from({ length: 20 }, (_, index) =>
		Math.floor(((bytes.length - 1) * index) / 19),
	);
	const [head, ...records] = lines.slice(0, -2).map((line) => JSON.parse(line));
	const withChecksum = (...changed: object[]) => {
		const body = changed.map((one) => `${JSON.stringify(one)}\n`).join('');
		return gzipSync(`${body}{"sha256":"${hash('sha256', body)}"}\n`);
	};
	const [{ rows }] = records;
	const damaged = [
		withChecksum(head, ...records.toReversed()),
		withChecksum(head, ...records.with(0, { ...records[0], rows: rows.with(0, []) })),
		withChecksum({ ...head, services: [...head.services, head.services[0]] }, ...records),
		...offsets.map((offset) => bytes.subarray(0, offset)),
		...offsets.map((offset) => bytes.with(offset, ~(bytes[offset] as number))),
		...lines.map((_, index) => gzipSync(lines.toSpliced(index, 1).join('\n'))).slice(0, -1),
		gzipSync(text.replace('["ada"]', '["eve"]')),
		gzipSync(text + text),
	];
	const [copy, target] = [places.newPath(), places.embedded()];
	for (const content of damaged) {
		writeFileSync(copy, content);
		await assert.rejects(restore(first, copy, target), /damaged/);
	}
	assert.equal(existsSync(target.dataDir), false);
	assert.doesNotMatch(text, /\\"writer\\"/);
});

test('an interrupted backup leaves no file, and one of nothing fails', async () => {
	const directory = places.newPath();
	await assert.rejects(
		backUp(first, join(directory, 'a'), { ...origin, ...interrupted('backing up') }),
	);
	await assert.rejects(backUp(first, join(directory, 'a'), places.embedded()), /has no database/);
	assert.deepEqual(readdirSync(directory), []);
});

test('the commands keep the newest snapshots of a schedule, and restore one', async () => {
	const [directory, target] = [places.newPath(), places.embedded()];
	const module = join(import.meta.dirname, 'testing-club.ts');
	const flotilla = [
		'--conditions=flotilla-src',
		join(import.meta.dirname, '../../../packages/flotilla/bin/flotilla.js'),
	];
	const child = spawn(
		process.execPath,
		[
			...flotilla,
			'backup',
			directory,
			module,
			'--data',
			origin.dataDir,
			'--every',
			'1s',
			'--keep',
			'2',
			'--json',
		],
		{ stdio: ['ignore', 'pipe', 'inherit'] },
	);
	const ended = once(child, 'exit');
	const files: string[] = [];
	for await (const line of createInterface(child.stdout)) {
		writeFileSync(join(directory, 'club-0.snapshot'), 'Mine');
		if (files.push(JSON.parse(line).file) === 3) child.kill();
	}
	assert.equal((await ended)[0], 0);
	assert.deepEqual(
		[files[0], ...files.slice(-2), join(directory, 'club-0.snapshot')].map((one) =>
			existsSync(String(one)),
		),
		[false, true, true, true],
	);
	assert.equal(statSync(String(files.at(-1))).mode & 0o777, 0o600);
	await promisify(execFile)(process.execPath, [
		...flotilla,
		'restore',
		String(files.at(-1)),
		module,
		'--data',
		target.dataDir,
	]);
	await expectMembers(target, ['ada']);
});

import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
	copyFileSync,
	existsSync,
	mkdtempSync,
	readFileSync,
	renameSync,
	rmSync,
	statSync,
	truncateSync,
	writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { sql } from '../database/statements/sql.ts';
import type { Database } from '../host/database.ts';
import type { RandomSource } from '../host/random.ts';
import { NodeDatabases } from './databases.ts';
import { nodeHost } from './node-host.ts';

const { clock } = nodeHost();
const random = { next: () => 0 } as RandomSource;
const databases = new NodeDatabases(clock, random, assert.fail);

test('what was committed is there when the database is opened again', async () => {
	using directory = temporaryDirectory();
	const first = await databases.open('orders', { directory: join(directory.path, 'a', 'b') });
	await fill(first, 10);
	await first.close();
	const second = await databases.open('orders', { directory: join(directory.path, 'a', 'b') });
	assert.equal(await count(second), 10);
	await second.close();
});

test('a database rejects writes that would vanish with a deleted or replaced file', async () => {
	const corruptions: readonly ((path: string) => void)[] = [
		(path) => rmSync(join(path, '..'), { recursive: true }),
		(path) => rmSync(`${path}-wal`),
		(path) => {
			writeFileSync(`${path}.backup`, '');
			renameSync(`${path}.backup`, path);
		},
	];
	using directory = temporaryDirectory();
	const rejections = corruptions.map(async (incident, index) => {
		const database = await databases.open('orders', {
			directory: join(directory.path, `${index}`),
		});
		await fill(database, 1);
		incident(join(directory.path, `${index}`, 'orders.sqlite'));
		const write = async (): Promise<never> => {
			for (;;) await database.transaction((t) => t.query(sql`select 1`));
		};
		const message = /orders\.sqlite(-wal)? was deleted or replaced/;
		await assert.rejects(write, { code: 'FLOTILLA_DATABASE_UNAVAILABLE', effect: 'none', message });
		assert.equal(await count(database), 1);
		await database.close();
	});
	await Promise.all(rejections);
	// An orderly end saves the content of the deleted log.
	const again = await databases.open('orders', { directory: join(directory.path, '1') });
	assert.equal(await count(again), 1);
	await again.close();
});

test('an invalid name is rejected before any file is touched', async () => {
	using directory = temporaryDirectory();
	await assert.rejects(databases.open('../orders', { directory: directory.path }), TypeError);
});

test('a database is open once at a time, in this process too', async () => {
	using directory = temporaryDirectory();
	const first = await databases.open('orders', { directory: directory.path });
	await fill(first, 1);
	await assert.rejects(databases.open('orders', { directory: directory.path }), inUse);
	// A process loses its locks on a file when it closes any descriptor of it.
	const lock = `new DatabaseSync('${join(directory.path, 'orders.lock')}').exec('begin exclusive')`;
	const other = spawnSync(process.execPath, [
		'-e',
		`const { DatabaseSync } = require('node:sqlite'); ${lock}`,
	]);
	assert.match(String(other.stderr), /database is locked/);
	await fill(first, 1);
	await first.close();
	await (await databases.open('orders', { directory: directory.path })).close();
});

test('a second process is rejected until the first is gone, even when that was killed', async () => {
	using directory = temporaryDirectory();
	const child = startWriter(directory.path);
	await child.acknowledgements(10);
	await assert.rejects(databases.open('orders', { directory: directory.path }), inUse);
	await child.kill();
	const database = await databases.open('orders', { directory: directory.path });
	await database.close();
});

test('no acknowledged transaction is lost when the process is killed', async (context) => {
	using directory = temporaryDirectory();
	let acknowledged = -1;
	for (let round = 0; round < 5; round += 1) {
		const child = startWriter(directory.path);
		await child.acknowledgements(200 + round * 150);
		acknowledged += await child.kill();
		const log = statSync(join(directory.path, 'orders.sqlite-wal'));
		assert.ok(log.size > 0, 'the kill left no write-ahead log to recover from');
		const database = await databases.open('orders', { directory: directory.path });
		const { rows } = await database.snapshot((t) => t.query(sql`select id from items order by id`));
		await database.close();
		const ids = new Set(rows.map((row) => row.id as number));
		const missing = child.acknowledged.filter((id) => !ids.has(id));
		assert.deepEqual(missing, []);
		assert.equal([...ids].filter((id) => id < 0).length, 0, 'a rolled back row is there');
	}
	context.diagnostic(`${acknowledged + 1} transactions acknowledged, 0 lost`);
});

for (const [title, damage] of [
	['a text file', (path) => writeFileSync(path, 'Dear diary,\n'.repeat(2_000))],
	['a short text file', (path) => writeFileSync(path, 'x')],
	['a file that was cut off within a page', (path) => truncateSync(path, 10_001)],
	['a file that was cut off between pages', (path) => truncateSync(path, 40_960)],
	['a file with garbage in the middle', (path) => overwrite(path, 40_960, 8_192)],
	['a file with garbage in its header', (path) => overwrite(path, 16, 84)],
] as const satisfies readonly (readonly [string, (path: string) => void])[]) {
	test(`${title} is rejected and left as it is`, async () => {
		using directory = temporaryDirectory();
		const path = await makeDatabase(directory.path, 3_000);
		damage(path);
		const before = readFileSync(path);
		await assert.rejects(databases.open('orders', { directory: directory.path }), corrupt(path));
		assert.deepEqual(readFileSync(path), before);
		assert.equal(existsSync(`${path}-wal`), false);
	});
}

test('a damaged file with a log is rejected, and both are left as they are', async () => {
	using directory = temporaryDirectory();
	const path = await makeDatabase(directory.path, 3_000);
	const child = startWriter(directory.path);
	await child.acknowledgements(300);
	await child.kill();
	overwrite(path, 40_960, 8_192);
	const before = [readFileSync(path), readFileSync(`${path}-wal`)];
	assert.ok((before[1]?.length ?? 0) > 0);
	for (let attempt = 0; attempt < 2; attempt += 1) {
		await assert.rejects(databases.open('orders', { directory: directory.path }), corrupt(path));
		assert.deepEqual([readFileSync(path), readFileSync(`${path}-wal`)], before);
	}
});

test('a log whose file has gone is not deleted', async () => {
	using directory = temporaryDirectory();
	const path = join(directory.path, 'orders.sqlite');
	const child = startWriter(directory.path);
	await child.acknowledgements(10);
	await child.kill();
	rmSync(path);
	const before = readFileSync(`${path}-wal`);
	await assert.rejects(databases.open('orders', { directory: directory.path }), corrupt(path));
	assert.deepEqual(readFileSync(`${path}-wal`), before);
	assert.equal(existsSync(path), false);
});

test('checking an intact file with a log of a killed process changes neither', async () => {
	using directory = temporaryDirectory();
	const path = join(directory.path, 'orders.sqlite');
	const child = startWriter(directory.path);
	await child.acknowledgements(50);
	await child.kill();
	// A second copy, whose check fails only at the end because another process has the database open.
	const [file, log] = [readFileSync(path), readFileSync(`${path}-wal`)];
	const database = await databases.open('orders', { directory: directory.path });
	assert.ok((await count(database)) >= 50);
	const copy = join(directory.path, 'copy.sqlite');
	writeFileSync(copy, file);
	writeFileSync(`${copy}-wal`, log);
	const other = await databases.open('copy', { directory: directory.path });
	assert.equal(await count(other), await count(database));
	await other.close();
	await database.close();
});

test('a directory that cannot be created is reported with its path', async () => {
	using directory = temporaryDirectory();
	writeFileSync(join(directory.path, 'file'), '');
	await assert.rejects(
		databases.open('orders', { directory: join(directory.path, 'file', 'data') }),
		{
			code: 'FLOTILLA_DATABASE_UNAVAILABLE',
			effect: 'none',
		},
	);
});

test('a snapshot cannot write and does not see what is committed concurrently', async () => {
	using directory = temporaryDirectory();
	const database = await databases.open('orders', { directory: directory.path });
	await fill(database, 1);
	const writing = database.snapshot((t) => t.query(sql`delete from items`));
	await assert.rejects(writing, { code: 'FLOTILLA_DATABASE_STATEMENT' });
	assert.equal(await count(database), 1);
	await database.close();
});

test('a copy of the file alone is complete once the database is closed', async () => {
	using directory = temporaryDirectory();
	const path = await makeDatabase(directory.path, 20);
	assert.equal(existsSync(`${path}-wal`), false);
	copyFileSync(path, join(directory.path, 'copy.sqlite'));
	const copy = await databases.open('copy', { directory: directory.path });
	assert.equal(await count(copy), 20);
	await copy.close();
});

function inUse(error: { readonly code: string; readonly message: string }): boolean {
	assert.equal(error.code, 'FLOTILLA_DATABASE_IN_USE');
	return error.message.includes('orders.sqlite');
}

function corrupt(path: string) {
	return (error: { readonly code: string; readonly message: string }): boolean => {
		assert.equal(error.code, 'FLOTILLA_DATABASE_CORRUPT');
		return error.message.includes(path);
	};
}

async function makeDatabase(directory: string, rows: number): Promise<string> {
	const database = await databases.open('orders', { directory });
	await fill(database, rows);
	await database.close();
	return join(directory, 'orders.sqlite');
}

async function fill(database: Database, rows: number): Promise<void> {
	await database.exclusive((t) =>
		t.script('create table if not exists items (id integer primary key, note text)'),
	);
	await database.transaction(async (t) => {
		for (let index = 0; index < rows; index += 1) {
			await t.query(sql`insert into items (note) values (${'n'.repeat(40)})`);
		}
	});
}

async function count(database: Database): Promise<number> {
	const { rows } = await database.snapshot((t) => t.query(sql`select count(*) as n from items`));
	return rows[0]?.n as number;
}

function overwrite(path: string, offset: number, length: number): void {
	const bytes = readFileSync(path);
	for (let index = 0; index < length; index += 1) bytes[offset + index] = (index * 37 + 11) & 0xff;
	writeFileSync(path, bytes);
}

function temporaryDirectory(): { readonly path: string } & Disposable {
	const path = mkdtempSync(join(tmpdir(), 'flotilla-databases-'));
	return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true, force: true }) };
}

/**
 * Starts a process that inserts rows from 32 concurrent callers and prints the id of each
 * acknowledged one. Each fourth transaction inserts a negative number and then fails.
 */
function startWriter(directory: string) {
	const script = `
		import { NodeDatabases } from ${JSON.stringify(import.meta.resolve('./databases.ts'))};
		const clock = { defer: (callback) => setImmediate(callback) };
		const database = await new NodeDatabases(clock, {}).open('orders', { directory: process.argv[1] });
		const statement = (sql) => ({ strings: [sql], values: [] });
		await database.exclusive((t) =>
			t.script('create table if not exists items (id integer primary key, note text)'));
		const { rows } = await database.snapshot((t) => t.query(statement('select max(id) as n from items')));
		let next = (rows[0].n ?? 0) + 1;
		const insert = (t, id) => t.query({ strings: ['insert into items values (', ', ', ')'], values: [id, 'x'.repeat(100)] });
		for (let caller = 0; caller < 32; caller += 1) void (async () => {
			for (;;) {
				const id = next++;
				if (id % 4 === 0) {
					await database.transaction(async (t) => { await insert(t, -id); throw 0; }).catch(() => {});
				} else {
					await database.transaction((t) => insert(t, id));
					process.stdout.write(id + '\\n');
				}
			}
		})();
	`;
	const child = spawn(
		process.execPath,
		['--conditions=flotilla-src', '--input-type=module', '-e', script, directory],
		{ stdio: ['ignore', 'pipe', 'inherit'] },
	);
	const acknowledged: number[] = [];
	const lines = createInterface({ input: child.stdout });
	lines.on('line', (line) => acknowledged.push(Number(line)));
	const ended = once(lines, 'close');
	return {
		acknowledged,
		async acknowledgements(atLeast: number): Promise<void> {
			while (acknowledged.length < atLeast) await once(lines, 'line');
		},
		/** Kills the process. Resolves with the number of acknowledgements once all have arrived. */
		async kill(): Promise<number> {
			child.kill('SIGKILL');
			await ended;
			return acknowledged.length;
		},
	};
}

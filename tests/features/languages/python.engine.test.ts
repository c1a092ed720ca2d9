import assert from 'node:assert/strict';
import { type ChildProcess, fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { postgres } from '@flotilla/postgres';
import { adminClient, WorkAdmin } from 'flotilla/admin';
import { run } from 'flotilla/run';
import { Client } from 'pg';
import { eventually } from '../../../examples/shop/app/src/testing-shop.ts';
import { gone, RunningCommand } from '../../../packages/cli/src/run/testing-running-command.ts';
import { bank, Till } from './testing-bank.ts';

const { FLOTILLA_POSTGRES_URL: server, FLOTILLA_PSYCOPG: python, FLOTILLA_FULL } = process.env;
const noServer = server === undefined && 'FLOTILLA_POSTGRES_URL is not set';
const noPython = python === undefined && 'needs npm run engines -- psycopg';

async function openDatabase() {
	const opened = new AsyncDisposableStack();
	const connect = async (connectionString: string) => {
		const client = new Client({ connectionString });
		await client.connect();
		return opened.adopt(client, () => client.end());
	};
	const name = `test_${randomBytes(4).toString('hex')}`;
	const admin = await connect(server as string);
	await admin.query(`create database ${name}`);
	opened.defer(async () => void (await admin.query(`drop database ${name} with (force)`)));
	const url = new URL(`/${name}`, server).href;
	const client = await connect(url);
	const { path: dataDir } = opened.use(await mkdtempDisposable(join(tmpdir(), 'languages-')));
	const rows = async (text: string) => (await client.query(text)).rows;
	return Object.assign(opened, { url, dataDir, rows, connect });
}

test('under kill -9 of either side, each event to Python and back takes effect once and in order', {
	skip: noServer || noPython,
	timeout: 600_000,
}, async (t) => {
	const [count, keys, kills] = FLOTILLA_FULL ? [1_000, 10, 10] : [60, 4, 2];
	const victims = Array.from({ length: kills }, (_, index) => [
		Math.floor(((index + 0.5) * count) / kills) + (index % 4 < 2 ? 0 : 1),
		index % 2 === 0 ? 'server' : 'sidecar',
	]);
	await using database = await openDatabase();
	const { url, dataDir, rows } = database;
	const env = {
		...process.env,
		LEDGER_DATABASE: url,
		LEDGER_KILLS: JSON.stringify(Object.fromEntries(victims)),
	};
	const argument = JSON.stringify({ url, dataDir, count, keys, python });
	const start = (): ChildProcess =>
		fork(join(import.meta.dirname, 'bank-process.ts'), [argument], {
			env,
			execArgv: ['--conditions=flotilla-src'],
		});
	let child = start();
	database.defer(() => void child.kill('SIGKILL'));
	const sizeOf = (table: string): Promise<number> =>
		rows(`select count(*) from ${table}`).then(
			([row]) => Number(row.count),
			() => 0,
		);
	let sidecarKills = 0;
	// These kills come at any moment, also during the relay.
	const blind = FLOTILLA_FULL ? [130, 330, 530, 730, 930] : [];
	for (let heard = 0; heard < count; heard = await sleep(50).then(() => sizeOf('till.heard'))) {
		assert.equal(child.exitCode, null);
		if (child.signalCode !== null) [child, sidecarKills] = [start(), sidecarKills + 1];
		else if (heard >= (blind[0] ?? Infinity) && blind.shift()) child.kill('SIGKILL');
	}
	await eventually(async () => assert.equal(await sizeOf('ledger.outbox'), 0));
	child.kill('SIGKILL');

	const expected = Array.from({ length: count }, (_, n) => ({ key: `${n % keys}`, n }));
	expected.sort((a, b) => a.key.localeCompare(b.key));
	for (const table of ['ledger.noted', 'till.heard'])
		assert.deepEqual(await rows(`select key, n::int from ${table} order by key, place`), expected);
	const starts = await rows('select process from ledger.starts');
	t.diagnostic(`${count} events, ${starts.length} starts of Python, ${sidecarKills} of Node`);
	assert.ok(sidecarKills > 0 && starts.length > sidecarKills + 1, 'a side was never killed');
	// No server has outlived its sidecar.
	await Promise.all(starts.map(({ process }) => gone(process)));
});

test('two instances relay a row that commits late, and keep an invalid one as failed work', {
	skip: noServer,
}, async () => {
	await using database = await openDatabase();
	const { url, dataDir, rows } = database;
	const start = (name: string) =>
		run(bank({ outbox: { schema: 'ledger' } }), {
			dataDir: join(dataDir, name),
			databases: postgres({ url, layout: 'schema' }),
			// No request goes there.
			settings: { ledger: { url: 'http://127.0.0.1:1', token: 'x'.repeat(32) } },
			logLevel: 'error',
		});
	await using first = await start('first');
	await using _second = await start('second');
	await first.ready();
	const insert = (type: string, data: object, tenant = 'null') =>
		`insert into ledger.outbox (type, data, tenant) values ('${type}', '${JSON.stringify(data)}', ${tenant});`;
	const heard = async () =>
		(await first.client(Till).heard()).map(({ key, tenant }) => `${key} ${tenant}`).toSorted();
	const late = await database.connect(url);
	await late.query(`begin; ${insert('ledger.v1.noted', { key: 'late', n: 1 })}`);
	await rows(`begin; ${insert('ledger.v1.noted', { key: 'undone', n: 1 })} rollback`);
	await rows(insert('ledger.v1.noted', { key: 'invalid' }) + insert('misspelt', {}));
	await rows(insert('ledger.v1.noted', { key: 'early', n: 1 }, "'ä%'"));
	await eventually(async () => assert.deepEqual(await heard(), ['early ä%']));
	await late.query('commit');
	await eventually(async () => assert.deepEqual(await heard(), ['early ä%', 'late null']));
	const { items } = await adminClient(WorkAdmin, first).list({ kind: 'connector' });
	assert.match(items.map(({ error }) => error).join(), /It is no ledger@1\/noted.*'misspelt'/);
});

test('the check has an outbox of its own on a new database, and stays out of that of an app', {
	skip: noServer,
}, async () => {
	await using database = await openDatabase();
	const { url, dataDir, rows } = database;
	const config = `
		import { postgres } from '${import.meta.resolve('@flotilla/postgres')}';
		import { bank } from '${import.meta.resolve('./testing-bank.ts')}';
		const command = [process.execPath, ${JSON.stringify(join(import.meta.dirname, 'outbox-server.ts'))}, '${url}'];
		export default {
			app: bank({ command, outbox: { schema: 'ledger' } }),
			databases: postgres({ url: '${url}', layout: 'schema' }),
		};`;
	await writeFile(join(dataDir, 'flotilla.config.ts'), config);
	const check = async (...flags: string[]) => {
		const place = { directory: dataDir };
		await using command = new RunningCommand(place, 'contract', 'check', 'ledger', ...flags);
		return `${await command.ended()} ${command.stdout}${command.stderr}`;
	};
	const fresh = await check();
	assert.match(fresh, /passed +charge responds/);
	assert.match(fresh, /failed +sends only valid calls and events: .*'misspelt'/);
	await using fleet = await run(bank({ outbox: { schema: 'ledger' } }), {
		dataDir: join(dataDir, 'data'),
		databases: postgres({ url, layout: 'schema' }),
		// No request goes there.
		settings: { ledger: { url: 'http://127.0.0.1:1', token: 'x'.repeat(32) } },
		logLevel: 'error',
	});
	await fleet.ready();
	assert.match(await check(), /^2 .*real events\. Nothing was sent/);
	assert.deepEqual(await rows('select is_called from ledger.outbox_position_seq'), [
		{ is_called: false },
	]);
	assert.deepEqual(await fleet.client(Till).heard(), []);
	await check('--emit');
	await eventually(async () => assert.notDeepEqual(await fleet.client(Till).heard(), []));
});

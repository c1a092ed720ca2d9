import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { app, service } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { run } from 'flotilla/run';
import club from '../../simulation/platform/members/app.ts';
import { Letters, Members } from '../../simulation/platform/members/contracts.ts';

test('an erasure leaves no byte of a name or its key in the files or the logs of a running app', {
	timeout: 120_000,
}, async ({ signal }) => {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'erasure-'));
	const lines: unknown[] = [];
	const host = {
		...nodeHost(),
		logs: { write: (line: unknown) => void lines.push(line), flush: async () => {} },
	};
	await using fleet = await run(club, { dataDir: directory.path, host, logLevel: 'debug' });
	const members = fleet.client(Members);
	/** Waits for a row. */
	const found = async (name: string, statement: string): Promise<string> => {
		using file = new DatabaseSync(join(directory.path, `${name}.sqlite`), { readOnly: true });
		for (; ; await setImmediate(undefined, { signal })) {
			const [row] = file.prepare(statement).all();
			if (row !== undefined) return Object.values(row).join();
		}
	};
	const holders = (bytes: string | Buffer) => {
		const files = readdirSync(directory.path).filter((file) =>
			readFileSync(join(directory.path, file)).includes(bytes),
		);
		return [...new Set(files.map((file) => file.split('.')[0]))].sort();
	};
	const ada = { person: 'ada', name: 'Augusta Lovelace' };
	const sign = (idempotencyKey: string) => members.sign({ id: 'a', ...ada }, { idempotencyKey });
	await sign('succeeded');
	await assert.rejects(sign('rejected'), { code: 'taken', data: { name: ada.name } });
	await members.sign({ id: 'long', person: 'ada', name: ada.name.repeat(1_000) });
	await members.sign({ id: 'poison', ...ada });
	await members.stamp({ id: 'a', times: 100 });
	// Others split the pages that hold the name and the key.
	await Promise.all(
		Array.from({ length: 300 }, (_, n) =>
			members.sign({ id: `c${n}`, person: `p${n}`, name: 'Charles' }),
		),
	);
	await found('letters', 'select count(*) from names having count(*) = 302');
	await found('members', `select 1 from flotilla_snapshots where stream = 'card/a'`);
	assert.match(
		await found('members', 'select error from flotilla_parked'),
		/no address for \[personal\]/,
	);
	const key = await found('members', `select secret from flotilla_persons where person = 'ada'`);
	assert.deepEqual([holders('Lovelace'), holders(key)], [['letters', 'members'], ['members']]);

	await members.forget({ person: 'ada' });
	await found('letters', 'select 1 from flotilla_erased');
	await members.sign({ id: 'later', person: 'p0', name: 'Charles' });
	await found('letters', `select 1 from names where id = 'later'`);
	assert.deepEqual(['Lovelace', key, Buffer.from(key, 'base64url')].map(holders), [[], [], []]);
	assert.match(JSON.stringify(lines), /no address for/);
	assert.doesNotMatch(JSON.stringify(lines), /Lovelace/);
	assert.deepEqual(await members.card({ id: 'a' }), { points: 101, version: 101, worth: 1 });
	assert.equal((await members.card({ id: 'c7' })).name, 'Charles');
	await assert.rejects(sign('succeeded'), { code: 'FLOTILLA_RESULT_ERASED', effect: 'done' });
	await assert.rejects(sign('rejected'), { code: 'FLOTILLA_RESULT_ERASED', effect: 'none' });
});

test('a subscriber of personal fields must handle their erasure', async () => {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'erasure-'));
	const careless = service(Letters, { needs: { members: Members }, migrations: [] }, () => ({
		on: { members: { signed: () => {} } },
	}));
	const services = club.services.map((one) => (one.contract === Letters ? careless : one));
	await assert.rejects(
		run(app('club', services), { dataDir: directory.path }),
		/must also handle 'forgotten'/,
	);
});

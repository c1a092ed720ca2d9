import assert from 'node:assert/strict';
import { mkdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { Console } from '@flotilla/console/contract';
import { request } from 'undici';
import { flotilla } from '../../../packages/cli/src/sim/testing-command.ts';
import { found, troubledApp } from './testing-troubled-app.ts';

const confirmed = { confirm: true } as const;

/** The different statuses that all operations give to a request without input. */
async function statuses(
	url: string,
	headers: Record<string, string>,
	only?: string,
): Promise<number[]> {
	const seen = new Set<number>();
	for (const { http, kind } of Console.operations.values()) {
		if (kind !== (only ?? kind)) continue;
		const { statusCode, body } = await request(url + http?.path, {
			method: String(http?.method),
			headers: { 'content-type': 'application/json', ...headers },
			body: http?.method === 'POST' ? '{}' : null,
		});
		await body.dump();
		seen.add(statusCode);
	}
	return [...seen].sort();
}

const admitted = [200, 422];

test('in development this machine needs no token, but pages of other sites and proxies do', async () => {
	await using app = await troubledApp();
	const { url } = app;
	const rebound = `attacker.example:${new URL(url).port}`;
	assert.deepEqual(await statuses(url, {}), admitted);
	assert.deepEqual(await statuses(url, { origin: url, 'sec-fetch-site': 'same-origin' }), admitted);
	for (const headers of [
		{ host: rebound },
		{ host: rebound, origin: `http://${rebound}`, 'sec-fetch-site': 'same-origin' },
		{ host: '127.0.0.1.attacker.example' },
		{ origin: 'http://attacker.example' },
		{ origin: 'http://127.0.0.1:1' },
		{ origin: 'null' },
		{ 'sec-fetch-site': 'cross-site' },
		{ 'sec-fetch-site': 'same-site' },
		{ 'x-forwarded-for': '203.0.113.9' },
	]) {
		assert.deepEqual(await statuses(url, headers), [401], JSON.stringify(headers));
	}
	const policy = (await fetch(url)).headers.get('content-security-policy');
	assert.match(String(policy), /script-src 'self';.*frame-ancestors 'none'/);
	const { paths } = (await (await fetch(`${url}/openapi.json`)).json()) as { paths: object };
	assert.ok('/api/v1/traces' in paths && '/api/v1/decide-job' in paths);
});

test('outside development every operation needs a role, and every command that of an operator', async () => {
	const auth = async (scope: string) => ({ subject: 'ada', issuer: 'test', scopes: [scope] });
	await using app = await troubledApp({ isDevelopment: false, auth });
	const withToken = (token: string) => statuses(app.url, { authorization: `Bearer ${token}` });
	assert.deepEqual(await statuses(app.url, {}), [401]);
	assert.deepEqual(await withToken('user'), [403]);
	const viewer = { authorization: 'Bearer viewer' };
	assert.deepEqual(await statuses(app.url, viewer, 'query'), admitted);
	assert.deepEqual(await statuses(app.url, viewer, 'command'), [403]);
	assert.deepEqual(await withToken('operator'), admitted);
	assert.deepEqual(await withToken(app.token), admitted);
	assert.equal((await stat(join(app.data, 'telemetry/console-token'))).mode & 0o777, 0o600);
});

test('a change needs a confirmation and an entry in the audit log, and happens once for each key', async () => {
	await using app = await troubledApp();
	const { api } = app;
	await app.plan({ guest: 'ada' });
	await app.plan({ guest: 'ada' });
	const failedEvent = () =>
		found(
			() => api.work({}),
			({ failed }) => failed.find(({ kind }) => kind === 'event'),
		);
	const { id } = await failedEvent();
	const discard = { ...confirmed, service: 'trips', kind: 'event', id, action: 'discard' } as const;
	await assert.rejects(api.decideWork({ ...discard, confirm: undefined as never }), {
		code: 'FLOTILLA_INPUT_INVALID',
	});
	{
		using blocker = new DatabaseSync(join(app.data, 'telemetry/audit.sqlite'));
		blocker.exec('begin exclusive');
		await assert.rejects(api.decideWork(discard));
	}
	const once = { idempotencyKey: 'first' };
	assert.deepEqual(await api.decideWork(discard, once), await api.decideWork(discard, once));
	await assert.rejects(api.decideWork({ ...discard, id: 'bob' }, once), {
		code: 'FLOTILLA_IDEMPOTENCY_KEY_REUSED',
	});
	await assert.rejects(api.decideWork({ ...discard, service: 'hotels' }), { code: 'rejected' });
	// Only one of the two events is gone so far.
	await failedEvent();
	await api.decideWork(discard);
	await assert.rejects(api.decideWork(discard), { code: 'rejected' });
	await assert.rejects(
		api.beginFault({ ...confirmed, process: 'travel', kind: 'kill', forSeconds: 1 }),
		{
			code: 'rejected',
		},
	);
	const { rows } = await api.audit({});
	assert.deepEqual(
		rows.map(({ action, outcome }) => `${action} ${outcome}`),
		['kill rejected', 'discard rejected', 'discard done', 'discard rejected', 'discard done'],
	);
	assert.partialDeepStrictEqual(rows[1], {
		subject: 'console-token',
		target: 'event hotels/ada of trips',
	});
});

test('a bulk action counts first, needs `all` without a filter, runs once, and can be stopped', async () => {
	await using app = await troubledApp();
	const { api } = app;
	for (const guest of ['ada', 'bob', 'eve']) await app.plan({ guest });
	const filter = { command: 'greet', state: 'failed' } as const;
	await found(
		() => api.jobs({ ...filter, sinceMs: 1 }),
		({ rows }) => rows.length === 3,
	);
	const unknown = await api.try.jobs({ service: 'cars' });
	assert.match(unknown.ok ? '' : unknown.error.data.reason, /no service 'cars'/);
	const reached = (id: string, state: string) =>
		found(
			() => api.bulk({}),
			({ rows }) => rows.find((row) => row.id === id && row.state === state),
		);
	const prepare = async (own: Record<string, string>, state = 'ready') =>
		reached((await api.prepareBulk({ list: 'jobs', action: 'discard', filter: own })).id, state);
	const start = (id: string) => api.startBulk({ ...confirmed, id, perSecond: 1 });
	assert.match((await prepare({ comand: 'greet' }, 'failed')).problem, /comand: Unknown field/);
	await assert.rejects(start((await prepare({})).id), { code: 'rejected' });

	const { id, total } = await prepare(filter);
	assert.equal(total, 3);
	await start(id);
	await api.stopBulk({ ...confirmed, id });
	const { changed } = await reached(id, 'stopped');
	assert.equal((await api.jobs(filter)).rows.length, 3 - changed);
	await assert.rejects(start(id), { code: 'rejected' });
	const { rows } = await api.audit({});
	assert.deepEqual(rows.map(({ action, outcome }) => `${action} ${outcome}`).reverse(), [
		'discard in bulk rejected',
		'discard in bulk done',
		'stop done',
		'discard in bulk: stopped done',
		'discard in bulk rejected',
	]);
});

test('a process that is unreachable hides no other, and is reported', async () => {
	await using app = await troubledApp();
	const moved = join(app.data, '../away');
	await mkdir(moved);
	await writeFile(
		join(moved, 'operations.json'),
		JSON.stringify({ url: 'http://127.0.0.1:2', token: '', processId: 0 }),
	);
	// Listing the same directory twice behaves like two instances on one database.
	app.directories.push(moved, app.data);
	const { readers } = await found(
		() => app.api.work({}),
		(work) => work.unreachable.join() === 'away' && work,
	);
	assert.equal(readers.filter(({ reader }) => reader === 'hotels').length, 1);
	const result = await app.api.try.decideJob({
		...confirmed,
		service: 'cars',
		id: '1',
		action: 'discard',
	});
	assert.match(
		result.ok ? '' : result.error.data.reason,
		/away does not respond.*Nothing was changed/,
	);
});

test('the commands find the console, and lead from a failed trace to its log lines', async () => {
	await using app = await troubledApp({ isDevelopment: false });
	const command = async (...args: string[]) =>
		(await flotilla(app.data, ...args, '--data', '.')).stdout;
	await app.plan({ guest: '\u001b[2Jada' });
	await found(
		() => app.api.traces({ operation: 'step charge' }),
		({ rows }) => rows[0],
	);
	await found(
		() => app.api.operations({ operation: 'trips@1/plan' }),
		({ rows }) => rows[0],
	);
	const { traceId } = JSON.parse(await command('traces', '--failed', '--since', '10m', '--json'));
	assert.match(
		await command('traces', '--trace', traceId),
		/^( +)step charge .*\n\1 {2}hotels@1\/charge .*FLOTILLA_HANDLER_FAILED/m,
	);
	assert.match(
		await command('logs', '--trace', `${traceId}-00f067aa0ba902b7`),
		/hotels .*there is no account for \\u001b\[2Jada/,
	);
	assert.match(await command('top', '--since', '10m'), /^trips +trips@1\/plan +\S+ +1 +0 /m);
	const { code, stderr } = await flotilla(app.data, 'top', '--url', app.url);
	assert.equal(code, 2);
	assert.match(stderr, /Set FLOTILLA_TOKEN/);
});

test('the failures of a saga are logged in its own trace, also those of later attempts', async () => {
	await using app = await troubledApp();
	await app.plan({ guest: 'ada' });
	await app.plan({ guest: 'bob' });
	const lines = await found(
		() => app.api.logs({ text: 'saga failed will' }),
		({ rows }) => rows.length >= 4 && rows,
	);
	for (const { traceId, fields } of lines) {
		const saga = await found(
			() => app.api.saga({ id: String(fields.id) }),
			(result) => result.saga ?? undefined,
		);
		assert.equal(traceId, saga.traceId);
	}
});

test('the log of a rejected job leaves out the data of the error, which may be personal', async () => {
	await using app = await troubledApp();
	await app.plan({ guest: 'ada' });
	const { fields } = await found(
		() => app.api.logs({ text: 'a job failed and will not be retried' }),
		({ rows }) => rows[0],
	);
	assert.equal(fields.error, 'unknownGuest');
});

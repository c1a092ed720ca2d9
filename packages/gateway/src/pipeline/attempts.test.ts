import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { gateway } from '../gateway.ts';
import { resolveGatewayLimits } from '../limits.ts';
import { openTestGateway, type TestGateway } from '../testing-gateway.ts';
import { Attempts, accountDigest } from './attempts.ts';

const limits = { attemptsPerAddress: 5, attemptsPerAccount: 3 };
/** The tests set `X-Forwarded-For`, as a proxy does. */
const trustedProxies = ['127.0.0.1'];

/** Signs in as `name` from an address. Returns the status. */
async function enter(server: TestGateway, name: unknown, secret: string, from = '192.0.2.1') {
	const response = await server.fetch('/v1/enter', {
		method: 'POST',
		headers: { 'content-type': 'application/json', 'x-forwarded-for': from },
		body: JSON.stringify({ name, secret }),
	});
	await response.arrayBuffer();
	return response;
}

test('guesses for an account are limited, wherever they come from, and do not reach the service', async () => {
	await using server = await openTestGateway({ limits, trustedProxies });
	const statuses: number[] = [];
	for (let guess = 1; guess <= 5; guess++) {
		const name = guess % 2 === 0 ? 'Ada' : 'ada';
		statuses.push((await enter(server, name, `guess ${guess}`, `192.0.2.${guess}`)).status);
	}
	assert.deepEqual(statuses, [401, 401, 401, 429, 429]);
	assert.equal(server.handlers.ran.length, 3);
	const rejected = await enter(server, 'ada', 'right');
	const seconds = Number(rejected.headers.get('retry-after'));
	assert.ok(seconds > 0 && seconds <= 20, `${seconds}`);
	assert.equal((await enter(server, 'bob', 'right')).status, 204);
});

test('all spellings that the schema reads as one account share its guesses', async () => {
	await using server = await openTestGateway({ limits, trustedProxies });
	const statuses: number[] = [];
	for (const name of ['ada', ' ada', 'ada ', 'ada\t']) {
		statuses.push((await enter(server, name, 'guess')).status);
	}
	assert.deepEqual(statuses, [401, 401, 401, 429]);
});

test('an account of the same name, in another service or in another case, gains no guesses', async () => {
	const desk = (name: string, own: string) => {
		const enter = {
			input: z.object({ name: z.string() }),
			errors: { rejected: z.object({}) },
			http: { route: `POST /${name}`, limitAttemptsBy: 'name' },
			auth: 'public',
			idempotent: true,
		} as const;
		return service(contract(name, { version: 1, commands: { enter } }), () => ({
			commands: {
				enter: (input, { errors }) => {
					if (input.name !== own) throw errors.rejected({});
				},
			},
		}));
	};
	await using data = await mkdtempDisposable(join(tmpdir(), 'attempts-'));
	const desks = app('desks', [desk('customers', 'ada'), desk('staff', 'BOB')]);
	await using fleet = await run(desks, { dataDir: data.path, logLevel: 'error' });
	await using server = await gateway(fleet, { port: 0, limits, trustedProxies });
	const send = async (to: string, name: string, from: string): Promise<number> => {
		const headers = { 'content-type': 'application/json', 'x-forwarded-for': from };
		const body = JSON.stringify({ name });
		const response = await fetch(`${server.url}/v1/${to}`, { method: 'POST', headers, body });
		await response.arrayBuffer();
		return response.status;
	};
	for (const [to, own] of [
		['customers', 'ada'],
		['staff', 'BOB'],
	] as const) {
		const addresses = [1, 2, 3].map((last) => `192.0.2.${last}`);
		for (const from of addresses) assert.equal(await send(to, own, from), 204);
		for (const from of addresses) assert.equal(await send('staff', own.toLowerCase(), from), 429);
		for (const from of addresses) assert.equal(await send(to, own, from), 204);
	}
});

test('an account that is no text is invalid input', async () => {
	await using server = await openTestGateway();
	assert.equal((await enter(server, { toString: 1 }, 'guess')).status, 422);
});

test('attackers at one address are rejected, and others are not', async () => {
	await using server = await openTestGateway({ limits, trustedProxies });
	assert.equal((await enter(server, 'ada', 'right')).status, 204);
	const attackers = Array.from({ length: 100 }, (_, index) => enter(server, `${index}`, 'guess'));
	const rejected = (await Promise.all(attackers)).filter(({ status }) => status === 429);
	assert.equal(rejected.length, 100 - (limits.attemptsPerAddress - 1));
	assert.equal((await enter(server, 'bob', 'right', '192.0.2.2')).status, 204);
	// Ada has signed in before.
	assert.equal((await enter(server, 'ada', 'right')).status, 204);
});

test('unknown clients take turns, and those who have signed in before need not wait', async () => {
	const attempts = new Attempts(
		nodeHost().clock,
		resolveGatewayLimits({ attemptsPerAddress: 1_000 }),
	);
	const ran: string[] = [];
	const held: (() => void)[] = [];
	const run = (address: string, account: string, holds = false): Promise<void> =>
		attempts.run({ address, account, exactAccount: account }, async () => {
			ran.push(account);
			if (holds) await new Promise<void>((resolve) => held.push(resolve));
		});
	await run('home', 'ada');
	const crowd = Array.from({ length: 11 }, (_, index) => run('crowd', `${index}`, index < 8));
	const other = run('elsewhere', 'bob');
	await run('home', 'ada');
	assert.deepEqual(ran, ['ada', '0', '1', '2', '3', '4', '5', '6', '7', 'ada']);
	for (const release of held) release();
	await Promise.all([...crowd, other]);
	assert.deepEqual(ran.slice(10), ['8', 'bob', '9', '10']);
	const many = Array.from({ length: 8 + 256 }, (_, index) =>
		run(`${index}`, `${index}`, index < 8),
	);
	await assert.rejects(run('one more', 'eve'), { code: 'FLOTILLA_OVERLOADED' });
	for (const release of held) release();
	await Promise.all(many);
});

test('an address that owns many accounts does not keep others from signing in', async () => {
	const attempts = new Attempts(
		nodeHost().clock,
		resolveGatewayLimits({ attemptsPerAddress: 1_000 }),
	);
	const ran: string[] = [];
	const held: (() => void)[] = [];
	const run = (address: string, account: string, holds = false): Promise<void> =>
		attempts.run({ address, account, exactAccount: account }, async () => {
			ran.push(account);
			if (holds) await new Promise<void>((resolve) => held.push(resolve));
		});
	const accounts = Array.from({ length: 200 }, (_, index) => `${index}`);
	for (const account of accounts) await run('crowd', account);
	await run('home', 'ada');
	ran.length = 0;
	const crowd = Promise.allSettled(accounts.map((account) => run('crowd', account, true)));
	const ada = run('home', 'ada');
	await new Promise(setImmediate);
	assert.equal(ran.length, 8);
	for (const release of held.splice(0, 2)) release();
	await ada;
	while (held.length > 0) {
		for (const release of held.splice(0)) release();
		await new Promise(setImmediate);
	}
	const rejected = (await crowd).filter(({ status }) => status === 'rejected');
	assert.equal(rejected.length, accounts.length - 8 - 128);
});

test('the log contains the address and a digest of the account', async () => {
	await using server = await openTestGateway({ limits, trustedProxies });
	for (let guess = 1; guess <= 4; guess++) await enter(server, 'ada@example.com', 'guess');
	const lines = server.logs.filter(({ fields }) => fields.http_route === '/v1/enter');
	const seen = lines.map(({ level, fields }) => [
		level,
		fields.client_address,
		fields.account_digest,
	]);
	const digest = accountDigest('ADA@example.com');
	assert.deepEqual(seen.at(0), ['info', '192.0.2.1', digest]);
	assert.deepEqual(seen.at(-1), ['warn', '192.0.2.1', digest]);
	assert.ok(!JSON.stringify(server.logs).includes('ada@example.com'));
});

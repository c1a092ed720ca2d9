import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, type Principal, service } from 'flotilla';
import { run } from 'flotilla/run';
import { z } from 'zod';
import type { Verifier } from './credentials/verifier.ts';
import { type GatewayOptions, gateway } from './gateway.ts';

const Gift = z.object({ amountMinor: z.int() });
const Total = z.object({ totalMinor: z.int() });
const Bank = contract('bank', {
	version: 1,
	queries: { total: { output: Total } },
	commands: { charge: { input: Gift, output: Total } },
});
const Gifts = contract('gifts', {
	version: 1,
	commands: { give: { input: Gift, output: Total, http: 'POST /gifts', auth: 'public' } },
});

/** Controls how the first attempts of a command fail. */
interface World {
	failures: number;
	issuer: 'available' | 'unavailable';
	expired: readonly string[];
}

const bank = service(
	Bank,
	{
		migrations: [
			{
				name: '0001',
				sql: 'create table bank (total_minor bigint not null); insert into bank values (0);',
			},
		],
	},
	({ tx, read }) => ({
		queries: { total: () => read((t) => t.one(Total)`select * from bank`) },
		commands: {
			charge: ({ amountMinor }) =>
				tx(
					(t) => t.one(Total)`
						update bank set total_minor = total_minor + ${amountMinor} returning *`,
				),
		},
	}),
);

/**
 * A public command that charges through another service, and tokens `token-of-NAME` that may
 * expire.
 */
async function openGifts(opened: AsyncDisposableStack, options: GatewayOptions = {}) {
	const world: World = { failures: 0, issuer: 'available', expired: [] };
	const dataDir = await mkdtemp(join(tmpdir(), 'gifts-'));
	opened.defer(() => rm(dataDir, { recursive: true, force: true }));
	const gifts = service(Gifts, { needs: { bank: Bank }, migrations: [] }, ({ call }) => ({
		commands: {
			give: async (gift) => {
				const total = await call.bank.charge(gift);
				if (world.failures-- > 0) throw new Error('the process ends here, say');
				return total;
			},
		},
	}));
	const holderOf = async (token: string, hasExpired: boolean): Promise<Principal | undefined> => {
		if (world.issuer === 'unavailable') throw new Error('connect ECONNREFUSED');
		const subject = /^token-of-(\w+)$/.exec(token)?.[1];
		if (subject === undefined || world.expired.includes(subject) !== hasExpired) return undefined;
		return { subject, issuer: 'test', scopes: [] };
	};
	const auth: Verifier = Object.assign((token: string) => holderOf(token, false), {
		expired: (token: string) => holderOf(token, true),
	});
	const logs = { dataDir, logLevel: 'error' } as const;
	const fleet = opened.use(await run(app('gifts', [bank, gifts]), logs));
	const server = opened.use(await gateway(fleet, { port: 0, auth, ...options }));
	/** Returns the total in the response, or the code of the problem. */
	const give = async (who: string | undefined, key = 'gift-1', amountMinor = 5) => {
		const response = await fetch(`${server.url}/v1/gifts`, {
			method: 'POST',
			headers: {
				'content-type': 'application/json',
				'idempotency-key': key,
				...(who !== undefined && { authorization: `Bearer ${who}` }),
			},
			body: JSON.stringify({ amountMinor }),
		});
		const { totalMinor, code } = (await response.json()) as { totalMinor?: number; code?: string };
		return totalMinor ?? `${response.status} ${code}`;
	};
	const total = async () => (await fleet.client(Bank).total()).totalMinor;
	return { world, give, total };
}

const ada = 'token-of-ada';
const rejected = '401 FLOTILLA_UNAUTHENTICATED';

test('a client that repeats a command with an expired token gets its result, and nothing else runs', async () => {
	await using opened = new AsyncDisposableStack();
	const { world, give, total } = await openGifts(opened);
	assert.equal(await give(ada), 5);
	world.expired = ['ada'];
	assert.equal(await give(ada), 5);
	assert.equal(await give(ada, 'gift-2'), rejected);
	assert.equal(await give('token-of-nobody at all'), rejected);
	world.issuer = 'unavailable';
	assert.equal(await give(ada), '503 FLOTILLA_UNAVAILABLE');
	assert.equal(await total(), 5);
});

test('an expired token uses up neither the rate of its user nor that of an operation', async () => {
	for (const by of ['principal', 'operation'] as const) {
		await using opened = new AsyncDisposableStack();
		const rates = [{ by, requests: 1, perSeconds: 86_400 }];
		const { world, give } = await openGifts(opened, { rates });
		world.expired = ['ada'];
		assert.equal(await give(ada), rejected);
		assert.equal(await give(ada), '429 FLOTILLA_RATE_LIMITED');
		world.expired = [];
		assert.equal(await give(ada), 5, by);
	}
});

test('a command takes effect once for a guest who signs in between attempts', async () => {
	await using opened = new AsyncDisposableStack();
	const { world, give, total } = await openGifts(opened);
	assert.equal(await give(undefined), 5);
	assert.equal(await give(ada), 5);
	// The first attempt fails after the charge, before its response.
	world.failures = 1;
	assert.equal(await give(undefined, 'gift-2'), '500 FLOTILLA_HANDLER_FAILED');
	assert.equal(await give(ada, 'gift-2'), 10);
	assert.equal(await total(), 10);
});

test('a command takes effect once when its sender signs out between attempts', async () => {
	await using opened = new AsyncDisposableStack();
	const { world, give, total } = await openGifts(opened);
	assert.equal(await give(ada), 5);
	assert.equal(await give(undefined), rejected, 'the result is for ada only');
	world.failures = 1;
	assert.equal(await give(ada, 'gift-2'), '500 FLOTILLA_HANDLER_FAILED');
	assert.equal(await give(undefined, 'gift-2'), rejected);
	assert.equal(await give(ada, 'gift-2'), 10);
	assert.equal(await total(), 10);
});

test('a key counts for one signed-in caller, whatever others send under it', async () => {
	await using opened = new AsyncDisposableStack();
	const { give, total } = await openGifts(opened);
	assert.equal(await give(undefined, 'gift-1', 100), 100);
	assert.equal(await give(ada), 105);
	assert.equal(await give('token-of-bob'), 110);
	assert.equal(await give(ada), 105);
	assert.equal(await give(undefined, 'gift-1', 100), 100);
	assert.equal(await give(undefined), '422 FLOTILLA_IDEMPOTENCY_KEY_REUSED');
	assert.equal(await give(ada, 'flotilla:guests:0'), '400 FLOTILLA_IDEMPOTENCY_KEY_INVALID');
	assert.equal(await total(), 110);
});

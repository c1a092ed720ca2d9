import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openTestGateway, type TestGateway } from '../testing-gateway.ts';
import type { RequestRate } from './request-rate.ts';

const ada = { authorization: 'Bearer user-token-ada' };
const bob = { authorization: 'Bearer user-token-bob' };

/** The statuses of requests that are sent at once. */
async function statuses(
	gateway: TestGateway,
	count: number,
	{ path = '/v1/probe/a', ...init }: RequestInit & { path?: string } = {},
): Promise<Readonly<Record<number, number>>> {
	const all = await Promise.all(Array.from({ length: count }, () => gateway.fetch(path, init)));
	await Promise.all(all.map((response) => response.text()));
	const counts: Record<number, number> = {};
	for (const { status } of all) counts[status] = (counts[status] ?? 0) + 1;
	return counts;
}

test('exactly as many requests of an address are served as its rate allows', async () => {
	const rates: RequestRate[] = [{ by: 'address', requests: 40, perSeconds: 3_600 }];
	await using gateway = await openTestGateway({ rates, trustedProxies: ['127.0.0.1'] });
	const from = (address: string) => ({ headers: { 'x-forwarded-for': address } });
	assert.deepEqual(await statuses(gateway, 64, from('192.0.2.1')), { 200: 40, 429: 24 });
	assert.deepEqual(await statuses(gateway, 8, from('192.0.2.2')), { 200: 8 });
	assert.equal(gateway.handlers.ran.length, 48);
});

test('a rejected request has no effect, and its response says when to retry', async () => {
	const rates: RequestRate[] = [{ by: 'address', requests: 2, perSeconds: 60 }];
	await using gateway = await openTestGateway({ rates });
	const first = await gateway.fetch('/v1/probe/a');
	assert.equal(first.headers.get('ratelimit-policy'), '"address";q=2;w=60');
	assert.equal(first.headers.get('ratelimit'), '"address";a=1;w=30');
	assert.equal(first.headers.get('retry-after'), null);
	await gateway.fetch('/v1/probe/a');
	const rejected = await gateway.fetch('/v1/probe/a');
	assert.equal(rejected.status, 429);
	assert.equal(rejected.headers.get('ratelimit'), '"address";a=0;w=30');
	assert.equal(rejected.headers.get('retry-after'), '30');
	const { code, effect, detail } = (await rejected.json()) as Record<string, string>;
	assert.deepEqual([code, effect], ['FLOTILLA_RATE_LIMITED', 'none']);
	assert.match(
		detail ?? '',
		/^2 requests in 60 seconds are allowed for each address\. Try again in/,
	);
	// A flood must not fill the log with warnings.
	assert.ok(!gateway.logs.some(({ level }) => level === 'warn'));
});

test('principals have separate counts, and each request has only one', async () => {
	const rates: RequestRate[] = [
		{ by: 'address', requests: 8, perSeconds: 3_600 },
		{ by: 'principal', requests: 3, perSeconds: 3_600 },
	];
	await using gateway = await openTestGateway({ rates });
	const member = { path: '/v1/member' };
	assert.deepEqual(await statuses(gateway, 4, { ...member, headers: ada }), { 200: 3, 429: 1 });
	assert.deepEqual(await statuses(gateway, 2, { ...member, headers: bob }), { 200: 2 });
	// Wrong tokens count for their address, so nobody can try them without end.
	assert.deepEqual(
		await statuses(gateway, 4, { ...member, headers: { authorization: 'Bearer wrong' } }),
		{ 401: 2, 429: 2 },
	);
});

test('an operation may have a rate for all callers together', async () => {
	const rates: RequestRate[] = [
		{ by: 'operation', requests: 2, perSeconds: 3_600, operations: ['probe.member'] },
	];
	await using gateway = await openTestGateway({ rates });
	const member = { path: '/v1/member' };
	assert.deepEqual(await statuses(gateway, 1, { ...member, headers: ada }), { 200: 1 });
	assert.deepEqual(await statuses(gateway, 2, { ...member, headers: bob }), { 200: 1, 429: 1 });
	assert.deepEqual(await statuses(gateway, 9), { 200: 9 });
});

test('a nonsensical rate is rejected at startup', async () => {
	for (const wrong of [
		{ by: 'address', requests: 0, perSeconds: 60 },
		{ by: 'address', requests: 1.5, perSeconds: 60 },
		{ by: 'address', requests: 1, perSeconds: 86_401 },
		{ by: 'planet', requests: 1, perSeconds: 60 },
		{ by: 'operation', requests: 1, perSeconds: 60, operations: ['probe.unknown'] },
	] as RequestRate[]) {
		await assert.rejects(openTestGateway({ rates: [wrong] }), { code: 'FLOTILLA_CONFIGURATION' });
	}
});

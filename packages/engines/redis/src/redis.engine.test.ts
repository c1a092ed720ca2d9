import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { on } from 'node:events';
import { test } from 'node:test';
import { Redis } from 'ioredis';
import { redis } from './redis.ts';

const url = process.env.FLOTILLA_REDIS_URL ?? '';
const skip = url === '' && 'FLOTILLA_REDIS_URL is not set';

test('each claim of a batch gets its own grant, and its key expires', { skip }, async (t) => {
	const prefix = `${randomUUID()}:`;
	const rates = redis({ url, prefix }).openRates();
	const client = new Redis(url);
	t.after(() => Promise.all([rates.close(), client.quit()]));
	const grants = await rates.take([
		{ key: 'a', wanted: 5, burst: 3, intervalUs: 60e6 },
		{ key: 'b', wanted: 1, burst: 1, intervalUs: 86_400e6 },
	]);
	assert.deepEqual(grants, [
		{ key: 'a', granted: 3, usedUs: 180e6 },
		{ key: 'b', granted: 1, usedUs: 86_400e6 },
	]);
	const leftMs = await client.pttl(`${prefix}rate:a`);
	assert.ok(leftMs > 0 && leftMs <= 181_000);
});

test('a failed connection reports its reason', { skip }, async () => {
	const rates = redis({ url: url.replace('//', '//nobody:wrong@') }).openRates();
	await assert.rejects(rates.maintain(), /WRONGPASS/);
});

test('a free lock costs two round trips, whose scripts run 8 and 5 commands', {
	skip,
}, async (t) => {
	const prefix = `${randomUUID()}:`;
	const locks = redis({ url, prefix }).openLocks('counted');
	const client = new Redis(url);
	const monitor = await client.monitor();
	t.after(() => Promise.all([locks.close(), client.quit(), monitor.disconnect()]));
	const commands = on(monitor, 'monitor');
	const ticket = locks.ticket({ name: 'a', id: 'a', instance: 'a', ttlMs: 60_000, holds: [] });
	await ticket.take();
	await ticket.release();
	await client.get(`${prefix}end`);
	const counts: number[] = [];
	let isOwn = false;
	for await (const [, words, source] of commands) {
		if (words[1] === `${prefix}end`) break;
		if (source !== 'lua') isOwn = words.some((word: string) => word.startsWith(prefix));
		if (isOwn) counts.push(source === 'lua' ? (counts.pop() ?? 0) + 1 : 0);
	}
	assert.deepEqual(counts, [8, 5]);
});

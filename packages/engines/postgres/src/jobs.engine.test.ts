import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { run } from 'flotilla/run';
import connect from 'postgres';
import { z } from 'zod';
import { postgres } from './postgres-databases.ts';

const server = process.env.FLOTILLA_POSTGRES_URL;
const skip = server === undefined && 'FLOTILLA_POSTGRES_URL is not set';

const Letter = z.object({ to: z.string(), number: z.int() });
const Mail = contract('mail', {
	version: 1,
	commands: { deliver: { input: Letter, idempotent: true } },
});
const Orders = contract('orders', { version: 1, commands: { place: { input: Letter } } });

test('jobs end while others with their key are sent and put behind them, and none is forgotten', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const prefix = `jobs_${randomUUID().slice(0, 8)}_`;
	const dataDir = await mkdtemp(join(tmpdir(), 'jobs-'));
	opened.defer(() => rm(dataDir, { recursive: true }));
	const admin = connect(server ?? '', { max: 1, onnotice: () => {} });
	opened.defer(async () => {
		await admin.unsafe(`drop database if exists ${prefix}orders with (force)`);
		await admin.end();
	});
	const delivered = new Map<string, number[]>();
	const all = Promise.withResolvers<void>();
	const mail = service(Mail, () => ({
		commands: {
			deliver: ({ to, number }) => {
				const numbers = delivered.get(to) ?? [];
				delivered.set(to, [...numbers, number]);
				if ([...delivered.values()].flat().length === keys.length * numbersOfKey.length)
					all.resolve();
			},
		},
	}));
	const orders = service(Orders, { needs: { mail: Mail }, migrations: [] }, ({ tx }) => ({
		commands: { place: (letter) => tx((t) => t.enqueue.mail.deliver(letter, { key: letter.to })) },
	}));
	const databases = postgres({ url: server ?? '', prefix });
	const fleet = await run(app('shop', [orders, mail]), { dataDir, databases, logLevel: 'error' });
	opened.defer(() => fleet.close());
	await Promise.all(
		keys.map(async (to) => {
			for (const number of numbersOfKey) await fleet.client(Orders).place({ to, number });
		}),
	);
	await all.promise;
	for (const to of keys) assert.deepEqual(delivered.get(to), numbersOfKey);
});

const keys = Array.from({ length: 12 }, (_, index) => `customer-${index}`);
const numbersOfKey = Array.from({ length: 40 }, (_, index) => index);

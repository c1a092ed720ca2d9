import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../contract/contract.ts';
import { run } from '../run/run.ts';
import { app } from './app.ts';
import { service } from './service.ts';

const Rates = contract('rates', {
	version: 1,
	queries: {
		of: { input: z.object({ currency: z.string() }), output: z.object({ rate: z.int() }) },
	},
});
const Row = z.object({ currency: z.string(), rate: z.int() });
const migrations = [
	{
		name: '0001-rates',
		sql: `create table rates (currency text primary key, rate bigint not null);
			insert into rates (currency, rate) values ('EUR', 100);`,
	},
];

/** Keeps the rates in memory while it runs. */
function ratesThat(reported: string[], start: () => void = () => {}) {
	return service(Rates, { migrations }, ({ read }) => {
		const rates = new Map<string, number>();
		return {
			queries: { of: ({ currency }) => ({ rate: rates.get(currency) ?? 0 }) },
			start: async () => {
				start();
				const rows = await read((t) => t.all(Row)`select currency, rate from rates`);
				for (const { currency, rate } of rows) rates.set(currency, rate);
				reported.push('started');
			},
			stop: async () => {
				await read((t) => t.all(Row)`select currency, rate from rates`);
				reported.push('stopped');
			},
		};
	});
}

async function inDirectory(work: (dataDir: string) => Promise<void>): Promise<void> {
	const directory = await mkdtemp(join(tmpdir(), 'lifecycle-'));
	try {
		await work(join(directory, 'data'));
	} finally {
		await rm(directory, { recursive: true, force: true });
	}
}

test('a service starts before its first call, and stops while its database is open', async () => {
	await inDirectory(async (dataDir) => {
		const reported: string[] = [];
		const fleet = await run(app('tested', [ratesThat(reported)]), { dataDir, logLevel: 'error' });
		assert.deepEqual(await fleet.client(Rates).of({ currency: 'EUR' }), { rate: 100 });
		assert.deepEqual(reported, ['started']);
		await fleet.close();
		assert.deepEqual(reported, ['started', 'stopped']);
	});
});

test('a service that cannot start ends the process, and is not asked to stop', async () => {
	await inDirectory(async (dataDir) => {
		const reported: string[] = [];
		const fails = ratesThat(reported, () => {
			throw new Error('the printer is off');
		});
		const starting = run(app('tested', [fails]), { dataDir, logLevel: 'error' });
		await assert.rejects(starting, /the printer is off/);
		assert.deepEqual(reported, []);
	});
});

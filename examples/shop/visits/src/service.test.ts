import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Products, Visits } from '@shop/contracts';
import { app } from 'flotilla';
import { run } from 'flotilla/run';
import { double } from 'flotilla/testing';
import { visits } from './service.ts';

test('a basket expires 30 days after its last change, and the changes of others remove it', async (t) => {
	t.mock.timers.enable({ apis: ['Date'] });
	const onDay = (day: number) => t.mock.timers.setTime(day * 86_400_000);
	const price = { amountMinor: 1, currency: 'EUR' } as const;
	const products = double(Products, {
		get: ({ sku }) => ({ sku, name: sku, price, available: 1 }),
	});
	await using directory = await mkdtempDisposable(join(tmpdir(), 'visits-'));
	const options = { dataDir: directory.path, logLevel: 'error' } as const;
	await using fleet = await run(app('shop', [visits, products]), options);
	const of = (subject: string) =>
		fleet.client(Visits, { principal: { subject, issuer: 'test', scopes: ['user'] } });
	const add = (user: string, sku: string) => of(user).setQuantity({ sku, quantity: 1 });
	const skusOf = async (user: string) => (await of(user).basket()).lines.map(({ sku }) => sku);
	for (const user of ['ada', 'bob', 'cy']) await add(user, 'COF-001');
	onDay(29);
	await add('bob', 'TEA-001');
	onDay(31);
	assert.deepEqual(await skusOf('ada'), []);
	await add('ada', 'TEA-001');
	await add('bob', 'TEA-001');
	await add('bob', 'TEA-001');
	// A basket that was only hidden would show again.
	onDay(29);
	assert.deepEqual(await Promise.all(['ada', 'bob', 'cy'].map(skusOf)), [
		['TEA-001'],
		['COF-001', 'TEA-001'],
		[],
	]);
});

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Orders, Recommendations } from '@shop/contracts';
import { app } from 'flotilla';
import { run } from 'flotilla/run';
import trips, { Seats, Trips } from '../../../examples/go/src/app.ts';
import { smallShop } from '../../../examples/shop/app/src/app.ts';
import { recommendations } from '../../../examples/shop/app/src/fleet.ts';
import { eventually } from '../../../examples/shop/app/src/testing-shop.ts';
import { RunningCommand } from '../../../packages/cli/src/run/testing-running-command.ts';

const root = join(import.meta.dirname, '../../..');
// Go compiles its standard library at first, so only `npm run soak` installs it.
const noGo = spawnSync('go', ['version']).status !== 0 && 'needs npm run engines -- go';
const noPython = spawnSync('python3', ['--version']).status !== 0 && 'there is no python3 here';

async function passesCheck(service: string, module: string): Promise<void> {
	await using check = new RunningCommand({ directory: root }, 'contract', 'check', service, module);
	assert.equal(await check.ended(), 0, check.stdout + check.stderr);
	assert.doesNotMatch(check.stdout, /skipped/);
}

test('a saga compensates its step in Go', { skip: noGo, timeout: 300_000 }, async () => {
	await using data = await mkdtempDisposable(join(tmpdir(), 'languages-'));
	await using fleet = await run(trips, { dataDir: data.path, logLevel: 'warn' });
	const book = (card: string) => fleet.client(Trips).book({ card });
	assert.deepEqual(await book('valid'), { seat: 1 });
	await assert.rejects(book('expired'), { code: 'declined' });
	assert.deepEqual(await fleet.client(Seats).held(), [{ seat: 1 }]);
	for (let seat = 2; seat <= 40; seat++)
		assert.deepEqual(await fleet.client(Seats).hold(), { seat });
	await assert.rejects(book('valid'), { code: 'soldOut' });
});

test('the server in Go passes its check', { skip: noGo, timeout: 300_000 }, () =>
	passesCheck('seats', 'examples/go/src/app.ts'),
);

test("the shop's server in Python follows orders and asks for products", {
	skip: noPython,
}, async () => {
	await using data = await mkdtempDisposable(join(tmpdir(), 'languages-'));
	const shop = app('shop', [...smallShop({}).services, recommendations]);
	await using fleet = await run(shop, { dataDir: data.path, logLevel: 'error' });
	await fleet.ready();
	const principal = { issuer: 'shop', subject: 'ada', scopes: ['user', 'customer'] };
	const lines = ['COF-002', 'COF-007'].map((sku) => ({ sku, quantity: 1 }));
	await fleet.client(Orders, { principal }).place({ lines });
	await eventually(async () => {
		const { products } = await fleet.client(Recommendations).recommend({ sku: 'COF-002' });
		assert.partialDeepStrictEqual(products, [{ sku: 'COF-007', orders: 1 }]);
	});
});

test("the shop's server in Python passes its check", { skip: noPython }, () =>
	passesCheck('recommendations', 'examples/shop/app/src/fleet.ts'),
);

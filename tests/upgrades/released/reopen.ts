import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, type TestOptions, test } from 'node:test';
import type { Fleet } from 'flotilla/run';
import { openShop } from '../../../examples/shop/app/src/start.ts';
import { askAt } from '../../../examples/shop/app/src/testing-http.ts';
import { Orders } from './bakery.ts';
import {
	archiveOf,
	type Engine,
	files,
	frozenVersions,
	type Kind,
	mailsOf,
	newPlace,
	type Place,
	runIn,
	start,
} from './frozen-data.ts';
import { order, signIn } from './shop-customer.ts';

/** How long after the freeze the app starts again, by its clock. Idempotency records expire after a week. */
const DOWNTIME_MS = 60_000;

/** This commit had no jobs, sagas, aggregates or CRDTs, so its bakery only emitted events. */
const ONLY_EVENTS = 'f1d67db3';

/** Unpacks an archive, and sets the clock to shortly after its freeze. */
export async function thaw(
	t: TestContext,
	opened: AsyncDisposableStack,
	{
		version,
		kind,
		archive = archiveOf(version, kind),
	}: { readonly version: string; readonly kind: Kind; readonly archive?: string },
): Promise<Place> {
	const place = await newPlace(opened, kind);
	runIn(place, 'tar', '-xzf', archive);
	if (place.url) runIn(place, 'psql', '-v', 'ON_ERROR_STOP=1', '-f', files.dump, place.url);
	const frozenAtMs = Date.parse(readFileSync(join(place.directory, files.time), 'utf8'));
	const shiftMs = frozenAtMs + DOWNTIME_MS - Date.now();
	const { now } = Date;
	t.mock.method(Date, 'now', () => now() + shiftMs);
	return place;
}

/** Tests that this commit continues the work that each release has left in its data. */
export function reopenEachRelease(kind: Engine, options: TestOptions = {}): void {
	const versions = frozenVersions(kind);
	assert.notEqual(versions.length, 0);
	for (const version of versions) {
		test(`the data of ${version} opens, and its waiting work runs once`, options, async (t) => {
			await using opened = new AsyncDisposableStack();
			const fleet = opened.use(await start(await thaw(t, opened, { version, kind })));
			await (version === ONLY_EVENTS ? checkEvents(fleet) : checkAllWork(fleet));
		});
	}
}

async function checkEvents(fleet: Fleet): Promise<void> {
	const orders = fleet.client(Orders);
	assert.equal(await orders.place({ cake: 'apple' }, { idempotencyKey: 'first' }), 1);
	// Its outbox kept only undelivered events, and the repeated command has added none.
	assert.deepEqual((await orders.ordered({ cake: 'apple' })).cakes, ['plum']);
	assert.deepEqual(await mailsOf(fleet, 2), ['apple: confirmed', 'plum: confirmed']);
}

async function checkAllWork(fleet: Fleet): Promise<void> {
	const orders = fleet.client(Orders);
	assert.equal(await orders.place({ cake: 'apple' }, { idempotencyKey: 'first' }), 1);
	assert.equal(await orders.place({ cake: 'apple' }), 2);
	assert.deepEqual(await orders.ordered({ cake: 'apple' }), {
		cakes: ['apple', 'apple', 'plum'],
		pieces: 2,
		likes: 1,
	});
	const mailsFor = (cake: string) =>
		['confirmed', 'in the oven', 'invoice', 'ready'].map((text) => `${cake}: ${text}`);
	const expected = ['apple: confirmed', ...mailsFor('apple'), ...mailsFor('plum')];
	assert.deepEqual(await mailsOf(fleet, expected.length), expected);
}

/** Tests that the shop opens the data of each release, with its customer, her order and the stock. */
export function reopenEachShop(): void {
	const versions = frozenVersions('shop');
	assert.notEqual(versions.length, 0);
	for (const version of versions) {
		test(`the shop opens its data of ${version}`, async (t) => {
			await using opened = new AsyncDisposableStack();
			const { directory } = await thaw(t, opened, { version, kind: 'shop' });
			const dataDir = join(directory, files.data);
			const { url } = opened.use(await openShop({ port: 0, dataDir, logLevel: 'error' }));
			const token = await signIn(url);
			const orders = async () => (await askAt(url, 'GET /v1/orders', { token })).body.items;
			const available = async () => (await askAt(url, 'GET /v1/products/COF-002')).body.available;

			const repeated = (await order(url, token, 'first')).body;
			assert.deepEqual([repeated.status, repeated.total.amountMinor], ['confirmed', 2_300]);
			const paid = await askAt(url, `GET /v1/orders/${repeated.id}/payment`, { token });
			assert.deepEqual([paid.body.credit.amountMinor, paid.body.cash.amountMinor], [0, 2_300]);
			assert.equal(await available(), 1_298);
			const second = (await order(url, token, 'second')).body;
			assert.equal(second.status, 'confirmed');
			assert.equal(await available(), 1_296);
			assert.deepEqual(await orders(), [second, repeated]);
		});
	}
}

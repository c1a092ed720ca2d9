import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openPostgresProxy } from '../../benchmarks/src/load/postgres-proxy.ts';
import { Accounts, bank, callerOf } from '../features/shards/testing-bank.ts';
import { Shards, withoutPostgres } from '../features/shards/testing-shards.ts';

const CALLS = 100;

async function countsOf(isSharded: boolean) {
	await using owner = new Shards(1);
	await using proxy = await openPostgresProxy(owner.places.urls[0] as string);
	await using shards = new Shards({ ...owner.places, urls: [proxy.url] });
	await shards.start(bank({ isSharded }), { serve: ['accounts'] });
	const caller = await owner.start(bank({ isSharded }), { serve: [] });
	const accounts = caller.client(Accounts, callerOf('acme'));
	// Background work adds to some calls, so the lower quartile counts.
	const usual = async (call: () => Promise<unknown>) => {
		const trips = [];
		for (let count = 0; count < CALLS; count++) {
			const before = proxy.traffic().roundTrips;
			await call();
			trips.push(proxy.traffic().roundTrips - before);
		}
		return trips.toSorted((a, b) => a - b)[CALLS / 4];
	};
	return {
		write: await usual(() => accounts.deposit({ account: 'cash', id: 'id' })),
		read: await usual(() => accounts.entries()),
	};
}

test('the gate of a tenant costs a command no round trip, and a query at most one', {
	skip: withoutPostgres,
}, async () => {
	assert.deepEqual(await countsOf(false), { write: 3, read: 1 });
	assert.deepEqual(await countsOf(true), { write: 3, read: 2 });
});

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { lockAggregates } from 'flotilla/event-sourcing';
import { compareLocks, lockContracts } from 'flotilla/internal';
import shop from '../../../examples/shop/app/src/app.ts';

const lock = JSON.parse(
	readFileSync(new URL('../../../examples/shop/app/contracts.lock.json', import.meta.url), 'utf8'),
);
const contracts = shop.services.flatMap(({ contract, olderVersions = [] }) => [
	contract,
	...olderVersions.map((older) => older.contract),
]);

test('the lock is up to date', () => {
	const remedy = 'run `npm run flotilla -- contract lock examples/shop/app`';
	assert.deepEqual(lockContracts(contracts, lock), lock, remedy);
	assert.deepEqual(lockAggregates(shop.services), lock.aggregates, remedy);
});

test('leaving out an older version breaks its clients', () => {
	const left = contracts.filter(({ name, version }) => name !== 'payments' || version > 1);
	const changes = compareLocks(lock, lockContracts(left, lock));
	assert.deepEqual(changes, [
		{
			verdict: 'breaking',
			contract: 'payments.v1',
			place: '',
			text: 'is gone',
			affects: ['services', 'REST', 'GraphQL', 'gRPC'],
		},
	]);
});

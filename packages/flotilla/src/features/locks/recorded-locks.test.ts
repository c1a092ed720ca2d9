import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../call/testing-manual-clock.ts';
import { recordedLocks } from './recorded-locks.ts';

test('a claim whose record may still arrive never holds its lock', async () => {
	let writes = 0;
	const database = {
		async transaction(work: (session: object) => unknown) {
			if (++writes === 1) throw new Error('the connection broke');
			return work({ query: async () => ({ rows: [], changes: 1 }) });
		},
	};
	const store = { ticket: () => ({ wait: async () => {}, renew: async () => true }) };
	const claim = { name: 'lock/a', id: '1', instance: 'a', ttlMs: 1_000, holds: [] };
	const ticket = recordedLocks(store as never, database as never, new ManualClock()).ticket(claim);
	const { signal } = new AbortController();
	await assert.rejects(ticket.wait(signal));
	await assert.rejects(ticket.wait(signal));
	assert.equal(await ticket.renew(), false);
});

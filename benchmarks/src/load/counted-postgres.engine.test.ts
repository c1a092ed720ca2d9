import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rowsAt } from '../checkout/postgres-server.ts';
import { countedPostgres } from './counted-postgres.ts';
import { noPostgres } from './missing.ts';
import { openPostgresProxy } from './postgres-proxy.ts';

test('the counts are those of a known script', { skip: noPostgres() ?? false }, async () => {
	await using opened = new AsyncDisposableStack();
	const server = await countedPostgres(opened);
	const countOf = (script: string) =>
		server.count(1, () => rowsAt(server.url, 'public', script).catch(() => {}));
	await countOf('create table notes (id bigint primary key)');
	// The driver may send its own statements when it connects.
	const base = await countOf('select 1');
	assert.deepEqual([base.writingTransactions, base.rollbacks], [0, 0]);
	assert.ok(base.roundTrips >= 2 && base.roundTrips <= 6, `${base.roundTrips} round trips`);

	const counts = await countOf(`
		begin; insert into notes values (1); savepoint a; insert into notes values (2); release a; commit;
		begin; insert into notes values (3); rollback;
		begin; select repeat('a large row', 100000); commit;
		insert into notes values (1)`);
	assert.equal(counts.writingTransactions, 3);
	assert.equal(counts.statements - base.statements, 3);
	assert.equal(counts.rollbacks, 2);
	assert.ok(counts.pages > base.pages);

	using distant = await openPostgresProxy(server.directUrl, 50);
	const startMs = performance.now();
	await rowsAt(distant.url, 'public', 'select 1');
	assert.ok(performance.now() - startMs > 90, 'connecting and querying take a round trip each');
});

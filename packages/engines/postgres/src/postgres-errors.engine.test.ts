import assert from 'node:assert/strict';
import { test } from 'node:test';
import { postgresError } from './postgres-errors.ts';
import { runAsAdministrator, testServers } from './testing-server.ts';

const server = process.env.FLOTILLA_POSTGRES_URL;
const skip = server === undefined && 'FLOTILLA_POSTGRES_URL is not set';

test('a server without room for predicate locks names the setting and the usual cause', {
	skip,
}, async (t) => {
	await using servers = await testServers(server ?? '');
	if (servers === undefined) return t.skip('the server binaries are elsewhere');
	// The last two settings keep a lock for each row, as many separate transactions would.
	const { url } = await servers.start([
		'max_connections=10',
		'max_pred_locks_per_transaction=10',
		'max_pred_locks_per_page=1000',
		'max_pred_locks_per_relation=1000000',
	]);
	await runAsAdministrator(url, 'create table notes as select generate_series(1, 50000) as id');
	await runAsAdministrator(url, 'create index on notes (id)');
	const reading = runAsAdministrator(
		url,
		`begin isolation level serializable; set local enable_seqscan = off;
		select max(ctid) from notes where id > 0; commit`,
	);
	await assert.rejects(reading, (error) => {
		const { code, message } = postgresError('notes', error);
		assert.equal(code, 'FLOTILLA_DATABASE_UNAVAILABLE');
		assert.match(message, /out of shared memory.*max_pred_locks_per_transaction.*stays open/);
		return true;
	});
});

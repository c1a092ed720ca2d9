import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openSqliteWriter } from '../../node/sqlite-connection.ts';
import { sql } from '../statements/sql.ts';
import { StatementCache } from './statement-cache.ts';

test('a reader rejects every write that begins with `with`, and runs such a query without a pragma', (t) => {
	const connection = openSqliteWriter(':memory:');
	t.after(() => connection.close());
	connection.exec('create table t (id integer primary key); insert into t values (1)');
	// Each change of a setting makes SQLite compile all statements of the connection again.
	const exec = t.mock.method(connection, 'exec');
	const reader = new StatementCache(connection, { rejectsWrites: true });
	assert.equal(reader.execute(sql`with n as (select 2) select * from n, t`).rows.length, 1);
	assert.equal(exec.mock.callCount(), 0);
	for (const write of [
		sql`with n as (select 2) insert into t select * from n`,
		sql`with n as (select 2) replace/**/into t select * from n`,
		sql`with n as (select 2)UPDATE"t" set id = 3 returning id`,
		sql`with n as (select 2) delete from t`,
	]) {
		assert.throws(() => reader.execute(write), /readonly/);
	}
});

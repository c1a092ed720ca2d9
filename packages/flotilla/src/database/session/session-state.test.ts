import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rejectReservedVerb } from '../statements/portable-statement.ts';
import { sql } from '../statements/sql.ts';
import { rejectSessionState } from './session-state.ts';

const rejected = { code: 'FLOTILLA_DATABASE_STATEMENT' };

test('state that would stay in the session is rejected, however it is written', () => {
	for (const statement of [
		sql`select set_config('app.tenant', cast(${'a'} as text), false)`,
		sql`select set_config('app.tenant', ${'a'}, ${false})`,
		sql`select set_config('a.b', 'c, true)', true), pg_catalog."set_config"('a.b', 'c', not true)`,
		sql`select set_config(${'DateStyle'}, 'SQL', true)`,
		sql`select pg_try_advisory_lock(7)`,
		sql`create temp table t (n int)`,
		sql`create table pg_temp.t (n int)`,
		sql`select 1 as n into temp t`,
		sql`update pg_settings set setting = 'ann' where name = 'role'`,
		sql`declare c cursor with hold for select 1`,
	]) {
		assert.throws(() => rejectSessionState(statement), rejected, statement.strings.join());
	}
});

test('state of one transaction is accepted', () => {
	for (const statement of [
		sql`select set_config('app.tenant', coalesce(${'a'}, 'b, false)'), true)`,
		sql`select set_config(${'app.tenant'}, 'a', ${true}::boolean)`,
		sql`select pg_advisory_xact_lock(7)`,
		sql`create temporary table t (n int) on commit drop`,
		sql`create table pg_temp.t (n int) on commit drop`,
		sql`/* tag */ do $$ begin end $$`,
		sql`; set local app.tenant = 'a'`,
		sql`select pg_notify('changes', '')`,
	]) {
		rejectSessionState(statement);
	}
});

test('a table with the name `temp` is an ordinary table', () => {
	for (const statement of [
		sql`insert into temp values (1)`,
		sql`merge into temp t using readings r on false when not matched then do nothing`,
	])
		rejectSessionState(statement);
});

test('a comment cannot hide the verb of a statement', () => {
	for (const text of ['/* /* */ x */ commit', '-- x\rcommit'])
		assert.throws(() => rejectReservedVerb([text], 'postgres'), rejected);
	for (const text of ['/* /* */ commit', '-- x\rselect\ncommit', '\ufeff;commit'])
		assert.throws(() => rejectReservedVerb([text], 'sqlite'), rejected);
	rejectReservedVerb(['/* a */ -- b\r\n/* c */ select 1'], 'postgres');
});

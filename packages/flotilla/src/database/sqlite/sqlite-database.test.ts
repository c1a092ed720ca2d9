import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { ManualClock } from '../../call/testing-manual-clock.ts';
import { endOfTurn } from '../../node/end-of-turn.ts';
import { openSqliteWriter } from '../../node/sqlite-connection.ts';
import { databaseLimits } from '../limits.ts';
import { SqliteDatabase } from './sqlite-database.ts';

test('a purge that a reader of the file has hindered is repeated', async () => {
	await using opened = new AsyncDisposableStack();
	const path = join(opened.use(mkdtempDisposableSync(join(tmpdir(), 'purge-'))).path, 'file');
	const clock = new ManualClock();
	const database = new SqliteDatabase({
		name: 'people',
		endOfTurn,
		clock,
		writer: openSqliteWriter(path),
	});
	opened.defer(() => database.close());
	const run = (script: string) => database.exclusive((session) => session.script(script));
	const hasName = async (): Promise<boolean> => {
		await run('select 1');
		return ['', '-wal'].some((end) => readFileSync(path + end).includes('Lovelace'));
	};
	await run(`create table names (name text); insert into names values ('Ada Lovelace')`);
	const backup = opened.use(new DatabaseSync(path));
	backup.exec('begin; select * from names');
	await run('delete from names');
	database.purge();
	assert.equal(await hasName(), true);
	backup.exec('commit');
	clock.advance(databaseLimits.purgeRetryDelayMs);
	assert.equal(await hasName(), false);
});

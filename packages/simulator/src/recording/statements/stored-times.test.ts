import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Sql, sql } from 'flotilla';
import type { RecordedStatement } from '../records.ts';
import { shapeOf } from './sql-shape.ts';
import { assignedTime, storedValues, timeOf } from './stored-times.ts';

const DAY_MS = 86_400_000;
const nowMs = Date.UTC(2026, 0, 1);
const [dueMs, laterMs] = [nowMs + DAY_MS, nowMs + 3 * DAY_MS];

function recorded(statement: Sql): RecordedStatement {
	const partial: Partial<RecordedStatement> = {
		statement,
		shape: shapeOf(statement.strings),
		wallMs: nowMs,
	};
	return partial as RecordedStatement;
}

function dueAfter(term: Sql, old: unknown = dueMs): number {
	const update = sql`update loans set due = ${term}, state = 'open' where id = ${'a'}`;
	return assignedTime(recorded(update), 'due', old);
}

test('a time is in milliseconds, in seconds or a timestamp, and a small number is none', () => {
	for (const value of [nowMs, nowMs / 1_000, '2026-01-01 01:00:00+01', '2026-01-01T00:00:00.000Z'])
		assert.equal(timeOf(value), nowMs);
	for (const value of [500_000, 'open', null, undefined]) assert.equal(timeOf(value), Number.NaN);
});

test('an update may add a duration to the current time, or to its column', () => {
	for (const term of [
		sql`${laterMs}`,
		sql`now() + interval '3 days'`,
		sql`CURRENT_TIMESTAMP + ${'72 hours'}::interval`,
		sql`now() + ${3} * interval '1 day'`,
		sql`now() + make_interval(days => ${3})`,
		sql`datetime('now', '+3 days')`,
		sql`due + ${2 * DAY_MS}`,
		sql`loans.due + interval '2 days'`,
	])
		assert.equal(dueAfter(term), laterMs, term.strings.join('?'));
	assert.equal(dueAfter(sql`due + ${2 * 86_400}`, dueMs / 1_000), laterMs);
});

test('other expressions are unknown', () => {
	for (const term of [
		sql`now() - interval '3 days'`,
		sql`now() + interval '1 day 2 hours'`,
		sql`now() + days * interval '1 day'`,
		sql`now() + ${-3} * interval '1 day'`,
		sql`began + interval '3 days'`,
		sql`least(due + ${DAY_MS}, ends)`,
	])
		assert.equal(dueAfter(term), Number.NaN, term.strings.join('?'));
});

test('an insert may compute a time, with or without the names of its columns', () => {
	for (const names of [sql``, sql`(id, due, state)`]) {
		const insert = sql`insert into loans ${names} values (${'a'}, now() + make_interval(days => ${1}), 'open')`;
		assert.ok(storedValues(recorded(insert), 'due').includes(dueMs));
	}
});

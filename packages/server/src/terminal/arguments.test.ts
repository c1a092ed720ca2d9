import assert from 'node:assert/strict';
import { test } from 'node:test';
import { collected, parseDuration, parseList, parseTime, wholeNumber } from './arguments.ts';

test('durations have a unit, and become milliseconds', () => {
	assert.deepEqual(
		['500ms', '30s', '1.5m', '2h'].map(parseDuration),
		[500, 30_000, 90_000, 7_200_000],
	);
	for (const wrong of ['30', '', '-1s', '1 s', '1d', 'soon']) {
		assert.throws(() => parseDuration(wrong), /Write a duration such as 500ms/, wrong);
	}
});

test('a time is a duration before now, a day in UTC, or a time with its zone', (t) => {
	t.mock.timers.enable({ apis: ['Date'], now: Date.UTC(2026, 4, 31) });
	assert.deepEqual(['2h', '7d', '2026-05-01', '2026-05-01T14:00+02:00'].map(parseTime), [
		Date.UTC(2026, 4, 30, 22),
		Date.UTC(2026, 4, 24),
		Date.UTC(2026, 4, 1),
		Date.UTC(2026, 4, 1, 12),
	]);
	for (const wrong of ['', '7', '2w', 'May 1', '2026-02-30', '2026-13-01', '2026-05-01T14:00']) {
		assert.throws(() => parseTime(wrong), /Write /, wrong);
	}
});

test('whole numbers are in their range, lists have words', () => {
	assert.equal(wholeNumber(1, 9)('7'), 7);
	for (const wrong of ['0', '10', '1.5', '1e1', '', 'many']) {
		assert.throws(() => wholeNumber(1, 9)(wrong), /Write a whole number from 1 to 9/, wrong);
	}
	assert.deepEqual(parseList('a, b,,c'), ['a', 'b', 'c']);
	assert.throws(() => parseList(' , '), /Write names with commas/);
	assert.deepEqual(collected('order, pay', collected('cancel')), ['cancel', 'order, pay']);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseCron } from './cron.ts';

const monday = { day: 1, month: 6, weekday: 1 };

test('a cron expression has values, ranges, lists, steps and names', () => {
	const cron = parseCron('5,50-52 */6 * jan,jun mon-fri');
	assert.deepEqual([...cron.minutes], [5, 50, 51, 52]);
	assert.deepEqual([...cron.hours], [0, 6, 12, 18]);
	assert.ok(cron.isOn(monday));
	assert.ok(!cron.isOn({ ...monday, weekday: 6 }));
	assert.ok(!cron.isOn({ ...monday, month: 5 }));
	assert.deepEqual([...parseCron('10/20 9-17/4 * * *').minutes], [10, 30, 50]);
	assert.deepEqual([...parseCron('10/20 9-17/4 * * *').hours], [9, 13, 17]);
	assert.ok(parseCron('0 0 * * 7').isOn({ ...monday, weekday: 0 }), 'Sunday is 0 and 7');
});

test('a day matches one of its two fields when both are restricted, and both otherwise', () => {
	const either = parseCron('0 0 13 * fri');
	assert.ok(either.isOn({ day: 13, month: 1, weekday: 2 }));
	assert.ok(either.isOn({ day: 1, month: 1, weekday: 5 }));
	assert.ok(!either.isOn({ day: 1, month: 1, weekday: 2 }));
	assert.ok(!parseCron('0 0 */2 * fri').isOn({ day: 2, month: 1, weekday: 5 }));
});

test('a wrong expression is rejected with its wrong part', () => {
	for (const [text, reason] of [
		['0 3 * *', /4 fields/],
		['60 * * * *', /'60' is no minute: it must be \*, or values of 0 to 59/],
		['* 24 * * *', /'24' is no hour/],
		['* * 0 * *', /'0' is no day of the month/],
		['* * * feb-jan *', /'feb-jan' is no month/],
		['* * * * monday', /'monday' is no day of the week/],
		['*/0 * * * *', /'\*\/0'/],
		['1-2-3 * * * *', /'1-2-3'/],
		['*-5 * * * *', /'\*-5'/],
		['1,,2 * * * *', /'' is no minute/],
		['-1 * * * *', /'-1'/],
		['1.5 * * * *', /'1.5'/],
	] as const) {
		assert.throws(() => parseCron(text), { name: 'TypeError', message: reason }, text);
	}
});

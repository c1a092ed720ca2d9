import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseCron } from './cron.ts';

const monday = { day: 1, month: 6, weekday: 1, lastDay: 30 };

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
	assert.ok(either.isOn({ day: 13, lastDay: 31, month: 1, weekday: 2 }));
	assert.ok(either.isOn({ day: 1, lastDay: 31, month: 1, weekday: 5 }));
	assert.ok(!either.isOn({ day: 1, lastDay: 31, month: 1, weekday: 2 }));
	assert.ok(!parseCron('0 0 */2 * fri').isOn({ day: 2, lastDay: 31, month: 1, weekday: 5 }));
});

test('a range may wrap around the end of its field', () => {
	assert.deepEqual([...parseCron('0 22-2 * * *').hours], [22, 23, 0, 1, 2]);
	assert.deepEqual([...parseCron('50-10/7 * * * *').minutes], [50, 57, 4]);
	const weekdaysOf = (field: string) =>
		[0, 1, 2, 3, 4, 5, 6]
			.filter((weekday) => parseCron(`0 0 * * ${field}`).isOn({ ...monday, weekday }))
			.join('');
	assert.deepEqual(
		['sat-sun', 'FRI-MON', 'fri-tue/2', '7-2', '5-7', 'mon-sun', '0-7', 'sun-sun'].map(weekdaysOf),
		['06', '0156', '025', '012', '056', '0123456', '0123456', '0'],
	);
});

test('a wrong expression is rejected with its wrong part', () => {
	for (const [text, reason] of [
		['0 3 * *', /4 fields/],
		['60 * * * *', /'60' is no minute: it must be \*, or values of 0 to 59/],
		['* 24 * * *', /'24' is no hour/],
		['* * 0 * *', /'0' is no day of the month/],
		['* * * feb-13 *', /'feb-13' is no month/],
		['@reboot', /'@reboot' is none of @yearly, @annually/],
		['@daily 3', /'@daily 3' is none of/],
		['L * * * *', /'L' is no minute/],
		['* * L-31 * *', /'L-31' is no day of the month: .*, or L, or L-1 to L-30/],
		['* * 1-L * *', /'1-L'/],
		['* * 15W * *', /'15W'/],
		['* * * * L', /'L' is no day of the week: .*5L or fri#2/],
		['* * * * 8L', /'8L'/],
		['* * * * fri#6', /'fri#6'/],
		['* * * * mon-fri#2', /'mon-fri#2'/],
		['? * * * *', /'\?' is no minute/],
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

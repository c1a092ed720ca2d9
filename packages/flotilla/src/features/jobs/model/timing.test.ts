import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { parseCron } from './cron.ts';
import { timesOf } from './timing.ts';

const minuteMs = 60_000;

/** The first times after a moment, as ISO texts without seconds. */
function times(cron: string, timeZone: string, after: string, count: number): readonly string[] {
	const next = timesOf({ cron, timeZone });
	const found: number[] = [];
	for (let atMs = Date.parse(after); found.length < count;) {
		atMs = next(atMs);
		found.push(atMs);
	}
	return found.map((atMs) => new Date(atMs).toISOString().slice(0, 16));
}

// In Berlin, 2026-03-29 has no 02:00 to 02:59, and 2026-10-25 has them twice.
for (const [what, cron, timeZone, after, expected] of [
	['an ordinary night', '0 3 * * *', 'Europe/Berlin', '2026-01-10T12:00Z', ['2026-01-11T02:00']],
	[
		'a time that is skipped comes at the next minute that exists',
		'30 2 * * *',
		'Europe/Berlin',
		'2026-03-28T00:00Z',
		['2026-03-28T01:30', '2026-03-29T01:00', '2026-03-30T00:30'],
	],
	[
		'several skipped times come once',
		'*/20 2 * * *',
		'Europe/Berlin',
		'2026-03-28T02:00Z',
		['2026-03-29T01:00', '2026-03-30T00:00', '2026-03-30T00:20'],
	],
	[
		'a time that comes twice counts once',
		'30 2 * * *',
		'Europe/Berlin',
		'2026-10-24T12:00Z',
		['2026-10-25T00:30', '2026-10-26T01:30'],
	],
	[
		'what runs by the hour runs in every hour that there is',
		'15 * * * *',
		'Europe/Berlin',
		'2026-10-24T23:30Z',
		['2026-10-25T00:15', '2026-10-25T01:15', '2026-10-25T02:15'],
	],
	[
		'also if its hours are written as a range',
		'*/30 0-23 * * *',
		'Europe/Berlin',
		'2026-10-25T00:00Z',
		['2026-10-25T00:30', '2026-10-25T01:00', '2026-10-25T01:30', '2026-10-25T02:00'],
	],
	[
		'and makes up for none that there is not',
		'15 * * * *',
		'Europe/Berlin',
		'2026-03-29T00:00Z',
		['2026-03-29T00:15', '2026-03-29T01:15'],
	],
	[
		'a clock that is turned by half an hour',
		'15 2 * * *',
		'Australia/Lord_Howe',
		'2026-10-03T00:00Z',
		['2026-10-03T15:30', '2026-10-04T15:15'],
	],
	[
		'a midnight that does not exist',
		'0 0 * * *',
		'America/Santiago',
		'2026-09-05T12:00Z',
		['2026-09-06T04:00', '2026-09-07T03:00'],
	],
	['a leap day', '0 12 29 2 *', 'UTC', '2096-03-01T00:00Z', ['2104-02-29T12:00']],
	['a month ahead', '0 0 1 * *', 'Asia/Kathmandu', '2026-01-02T00:00Z', ['2026-01-31T18:15']],
] as const) {
	test(`cron: ${what}`, () => {
		assert.deepEqual(times(cron, timeZone, after, expected.length), expected);
	});
}

// 2028 is a leap year, and begins on a Saturday.
for (const [cron, expected] of [
	['@yearly', '2029-01-01 2030-01-01'],
	['@annually', '2029-01-01'],
	['@monthly', '2028-02-01 2028-03-01'],
	['@weekly', '2028-01-02 2028-01-09'],
	[' @DAILY ', '2028-01-02 2028-01-03'],
	['@midnight', '2028-01-02'],
	['@hourly', '2028-01-01T01:00 2028-01-01T02:00'],
	['0 0 L * *', '2028-01-31 2028-02-29 2028-03-31 2028-04-30'],
	['0 0 L feb ?', '2028-02-29 2029-02-28'],
	['0 0 15,L-2 * *', '2028-01-15 2028-01-29 2028-02-15 2028-02-27'],
	['0 0 * * 5L', '2028-01-28 2028-02-25 2028-03-31'],
	['0 0 ? * 7L,mon#1', '2028-01-03 2028-01-30 2028-02-07 2028-02-27'],
	['0 0 * * fri#1', '2028-01-07 2028-02-04'],
	['0 0 * feb tue#5', '2028-02-29 2056-02-29'],
	['0 0 1 nov-feb *', '2028-02-01 2028-11-01 2028-12-01 2029-01-01'],
	['0 0 30-1 * *', '2028-01-30 2028-01-31 2028-02-01 2028-03-01'],
] as const) {
	test(`cron: '${cron}' comes on ${expected}`, () => {
		const found = times(cron, 'UTC', '2028-01-01T00:00Z', expected.split(' ').length);
		assert.equal(found.join(' ').replaceAll('T00:00', ''), expected);
	});
}

test('an interval is due at its multiples, whenever somebody asks', () => {
	const next = timesOf({ everyMs: 10_000 });
	assert.deepEqual([next(0), next(9_999), next(10_000)], [10_000, 10_000, 20_000]);
});

test('a timing that never comes, or in no zone, is rejected', () => {
	assert.throws(() => timesOf({ cron: '0 0 31 2 *', timeZone: 'UTC' }), /never comes/);
	assert.throws(() => timesOf({ cron: '0 0 * * *', zone: 'UTC' } as never), /timeZone is missing/);
	assert.throws(
		() => timesOf({ cron: '0 0 * * *', timeZone: 'Berlin' }),
		/'Berlin' is not a time zone/,
	);
	assert.throws(() => timesOf({ everyMs: 10 }), /from 1000/);
});

/** All times of a cron expression between two moments, by looking at a wall clock every minute. */
function byLooking(
	text: string,
	timeZone: string,
	fromMs: number,
	untilMs: number,
): readonly number[] {
	const cron = parseCron(text);
	const format = new Intl.DateTimeFormat('sv-SE', {
		timeZone,
		dateStyle: 'short',
		timeStyle: 'short',
	});
	const wallMsAt = (atMs: number): number =>
		Date.parse(`${format.format(atMs).replace(' ', 'T')}Z`);
	const has = (wallMs: number): boolean => {
		const wall = new Date(wallMs);
		const day = {
			day: wall.getUTCDate(),
			month: wall.getUTCMonth() + 1,
			weekday: wall.getUTCDay(),
			lastDay: new Date(Date.UTC(wall.getUTCFullYear(), wall.getUTCMonth() + 1, 0)).getUTCDate(),
		};
		const [hour, minute] = [wall.getUTCHours(), wall.getUTCMinutes()];
		return cron.minutes.has(minute) && cron.hours.has(hour) && cron.isOn(day);
	};
	const found: number[] = [];
	// From earlier on, to know which times the clock has shown before.
	let latestMs = wallMsAt(fromMs - 300 * minuteMs);
	for (let atMs = fromMs - 299 * minuteMs; atMs <= untilMs; atMs += minuteMs) {
		const wallMs = wallMsAt(atMs);
		let isDue = has(wallMs) && (cron.isHourly || wallMs > latestMs);
		if (!cron.isHourly) {
			for (let skippedMs = latestMs + minuteMs; skippedMs < wallMs; skippedMs += minuteMs) {
				isDue ||= has(skippedMs);
			}
		}
		latestMs = Math.max(latestMs, wallMs);
		if (isDue && atMs > fromMs) found.push(atMs);
	}
	return found;
}

test('the times are those that a watcher of the wall clock would find', async () => {
	const turns = fc.constantFrom(
		...[
			['Europe/Berlin', '2026-03-29T01:00Z'],
			['Europe/Berlin', '2026-10-25T01:00Z'],
			['America/New_York', '2026-11-01T06:00Z'],
			['Australia/Lord_Howe', '2026-04-04T15:00Z'],
			['Australia/Lord_Howe', '2026-10-03T15:30Z'],
			['America/Santiago', '2026-09-06T04:00Z'],
			['America/Santiago', '2026-04-05T03:00Z'],
			['Antarctica/Troll', '2026-03-29T01:00Z'],
			['Antarctica/Troll', '2026-10-25T01:00Z'],
			['Asia/Kathmandu', '2026-01-01T00:00Z'],
		].map(([timeZone = '', turn = '']) => ({ timeZone, turnMs: Date.parse(turn) })),
	);
	const minutes = fc.constantFrom('0', '30', '*/20', '7,15,45', '*');
	const hours = fc.constantFrom('*', '0', '1', '2', '3', '*/2', '0-3', '23');
	const days = fc.constantFrom('* * *', '* * sun', '4,25,29 * *', '* * sat', '* apr,oct *');
	await fc.assert(
		fc.property(
			turns,
			minutes,
			hours,
			days,
			fc.nat(2_000),
			(turn, minute, hour, day, beforeMin) => {
				const { timeZone, turnMs } = turn;
				const cron = `${minute} ${hour} ${day}`;
				const next = timesOf({ cron, timeZone });
				const fromMs = turnMs - beforeMin * minuteMs;
				const untilMs = turnMs + 1_600 * minuteMs;
				const found: number[] = [];
				for (let atMs = next(fromMs); atMs <= untilMs; atMs = next(atMs)) found.push(atMs);
				assert.deepEqual(
					found,
					byLooking(cron, timeZone, fromMs, untilMs),
					`${cron} in ${timeZone}`,
				);
			},
		),
		{ numRuns: 100 },
	);
});

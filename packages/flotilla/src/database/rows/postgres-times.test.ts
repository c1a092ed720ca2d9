import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { dateOf, isoTime, textOfDate } from './postgres-times.ts';

const dates = fc.oneof(
	...[
		['-004000', '+200000'],
		['-000002', '0101'],
		['1900', '2100'],
	].map(([from, to]) =>
		fc.date({
			min: new Date(`${from}-01-01T00:00Z`),
			max: new Date(`${to}-01-01T00:00Z`),
			noInvalidDate: true,
		}),
	),
);
const zones = fc.constantFrom(['', 0], ['+00', 0], ['+05:30', 19_800], ['-00:25:21', -1_521]);

test('a time as the server prints it keeps its instant and its microseconds, in every year and zone', async () => {
	const property = fc.property(
		dates,
		fc.constantFrom('', '001', '5', '999'),
		zones,
		(date, micros, [zone, seconds]) => {
			const local = textOfDate(new Date(date.getTime() + seconds * 1_000));
			const text = local
				.replace('T', ' ')
				.replace(
					/\.\d+Z/,
					(fraction) => `${fraction.slice(0, -1)}${micros}`.replace(/\.?0*$/, '') + zone,
				);
			const iso = textOfDate(date).replace('Z', `${micros === '' ? '' : micros.padEnd(3, '0')}Z`);
			assert.equal(dateOf(text)?.getTime(), date.getTime());
			assert.equal(textOfDate(dateOf(text) as Date), iso);
			assert.equal(isoTime('timestamptz', text), iso);
			assert.equal(isoTime('timestamp', text), iso.replace('Z', ''));
		},
	);
	await fc.assert(property, { seed: 1, numRuns: 2_000 });
});

test('a time that no Date holds stays as it is', () => {
	for (const text of ['infinity', '294276-12-31 23:59:59+00']) {
		assert.equal(dateOf(text), undefined);
		assert.equal(isoTime('timestamptz', text), text);
	}
});

import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, statSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { type TestContext, test } from 'node:test';
import { nodeHost } from '../../node/node-host.ts';
import { DiskLog, type Place } from './disk-log.ts';
import { consensusLimits } from './limits.ts';

/** Returns the sizes of the records that the log had before `use`, or its damage. */
async function reopen(place: Place, use?: (log: DiskLog) => Promise<void>) {
	const opened = await DiskLog.open(place);
	if ('damage' in opened) return opened.damage;
	await use?.(opened.log);
	await opened.log.close();
	return opened.records.map(({ length }) => length);
}

const large = consensusLimits.logSegmentBytes;
const shorten = (path: string): void => truncateSync(path, statSync(path).size - 1);

async function twoSegments(t: TestContext): Promise<Place> {
	const place = { host: nodeHost(), directory: mkdtempSync(`${tmpdir()}/flotilla-log-`) };
	t.after(() => rmSync(place.directory, { recursive: true }));
	await DiskLog.create(place);
	await reopen(place, async (log) => {
		for (const size of [large, 1, 2]) await log.append([new Uint8Array(size).fill(1)]);
	});
	return place;
}

test('a torn end is cut, later records follow the cut, and a new generation replaces all', async (t) => {
	const place = await twoSegments(t);
	shorten(`${place.directory}/log-1-1`);
	assert.deepEqual(await reopen(place, (log) => log.append([new Uint8Array(3)])), [large, 1]);
	assert.deepEqual(await reopen(place, (log) => log.startOver([new Uint8Array(4)])), [large, 1, 3]);
	assert.deepEqual(await reopen(place), [4]);
	assert.deepEqual(readdirSync(place.directory), ['log-2-0']);
});

test('an earlier segment that is short or missing is damage', async (t) => {
	const place = await twoSegments(t);
	shorten(`${place.directory}/log-1-0`);
	assert.match(`${await reopen(place)}`, /log-1-0 is damaged behind byte 31/);
	truncateSync(`${place.directory}/log-1-0`, 31);
	assert.match(`${await reopen(place)}`, /log-1-1 is damaged behind byte 0/);
	rmSync(`${place.directory}/log-1-0`);
	assert.match(`${await reopen(place)}`, /log-1-0 is missing/);
});

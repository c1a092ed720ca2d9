import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestOptions, test } from 'node:test';
import { Orders } from './bakery.ts';
import {
	archiveOf,
	type Engine,
	files,
	frozenVersions,
	mailsOf,
	newPlace,
	runIn,
	start,
} from './frozen-data.ts';

/** How long after the freeze the app starts again, by its clock. Idempotency records expire after a week. */
const DOWNTIME_MS = 60_000;

/** Tests that this commit continues the work that each release has left in its data. */
export function reopenEachRelease(engine: Engine, options: TestOptions = {}): void {
	const versions = frozenVersions(engine);
	assert.notEqual(versions.length, 0);
	for (const version of versions) {
		test(`the data of ${version} opens, and its waiting work runs once`, options, async (t) => {
			await using opened = new AsyncDisposableStack();
			const place = await newPlace(opened, engine);
			runIn(place, 'tar', '-xzf', archiveOf(version, engine));
			if (place.url) runIn(place, 'psql', '-v', 'ON_ERROR_STOP=1', '-f', files.dump, place.url);
			const frozenAtMs = Date.parse(readFileSync(join(place.directory, files.time), 'utf8'));
			const shiftMs = frozenAtMs + DOWNTIME_MS - Date.now();
			const { now } = Date;
			t.mock.method(Date, 'now', () => now() + shiftMs);

			const fleet = opened.use(await start(place));
			const orders = fleet.client(Orders);
			assert.equal(await orders.place({ cake: 'apple' }, { idempotencyKey: 'first' }), 1);
			assert.equal(await orders.place({ cake: 'apple' }), 2);
			assert.deepEqual(await orders.ordered({ cake: 'apple' }), {
				cakes: ['apple', 'apple', 'plum'],
				pieces: 2,
				likes: 1,
			});
			const mailsFor = (cake: string) =>
				['confirmed', 'in the oven', 'invoice', 'ready'].map((text) => `${cake}: ${text}`);
			const expected = ['apple: confirmed', ...mailsFor('apple'), ...mailsFor('plum')];
			assert.deepEqual(await mailsOf(fleet, expected.length), expected);
		});
	}
}

// A timer of a state that its row has left and entered again. Only an invariant can say that this is a bug.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { type Edit, edited } from '../../edited.ts';
import { quiet } from '../../quiet.ts';
import { namesOf } from '../../scenarios.ts';

const app = import.meta.resolve('./app.ts');
const name = 'only the timer of the last absence clears a carrel';

async function namesIn(...edits: readonly Edit[]): Promise<readonly string[]> {
	const names = [];
	for (const seed of [1, 2, 3, 4, 5, 6, 7, 8]) {
		const options = { ...quiet, seed, replacements: edited(app, edits) };
		const report = await simulate(app, options, (world) => {
			world.always(name, 'carrels', 'select id from carrels where cleared_for <> absences');
			return world.runWorkload({ calls: 21 });
		});
		names.push(...namesOf(report));
	}
	return names;
}

test('a generated workload restarts a timer, and lets the old one run', async () => {
	assert.deepEqual(await namesIn(), []);
	const found = await namesIn([' || carrel.absences !== absence', '']);
	assert.deepEqual(new Set(found), new Set([name]));
	// By chance alone, it shows in one of ten seeds.
	assert.ok(found.length >= 3, `${found.length} seeds`);
});

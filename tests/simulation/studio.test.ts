// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these strings are source code
// Warnings and stories in an app whose query library copies every column.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type SimulateOptions, simulate, type World } from '@flotilla/simulator';
import { type Edit, edited } from './edited.ts';
import { namesOf } from './passes/runs.ts';
import { quiet } from './quiet.ts';
import { Studio } from './studio/contracts.ts';

const app = import.meta.resolve('./studio/app.ts');
const HOUR_MS = 3_600_000;

function run(
	calls: (world: World) => Promise<unknown>,
	edits: readonly Edit[] = [],
	more: Partial<SimulateOptions> = {},
) {
	const options = { ...quiet, warnings: true, replacements: edited(app, edits), ...more };
	return simulate(app, options, async (world) => {
		await calls(world);
		await world.sleep(5_000);
	});
}

test('an insert is not blamed for a row that a commit with a late response has taken from a sweep', async () => {
	const sweepBesideOthers = async (world: World): Promise<void> => {
		const studio = world.client(Studio);
		await world.times(8, (index) => studio.invite({ id: `old-${index}` }));
		world.skipTime(2 * HOUR_MS);
		world.setDistance(['studio-1', 'studio-2'], ['db-studio'], 100);
		const inviting = world.times(40, async (index) => {
			await world.sleep(1_000 + 40 * index);
			await studio.invite({ id: `new-${index}` });
		});
		const resending = world.sleep(1_200).then(() => studio.resend({ id: 'old-0' }));
		await Promise.all([studio.sweep(), inviting, resending]);
	};
	for (const seed of [1, 2, 3])
		assert.deepEqual(namesOf(await run(sweepBesideOthers, [], { seed, instances: 3 })), []);
});

test('a story shows the compensation of every step that it shows', async () => {
	const TAKE = 'await t.run`update classes set taken = taken + 1`;';
	const withFee: Edit = [TAKE, `${TAKE} await t.run\`update accounts set income = income + 1\`;`];
	const bookOften = async (world: World): Promise<void> => {
		world.eventually(
			'no income',
			() => world.rows('studio')`select * from accounts`[0]?.income === 0,
		);
		for (let index = 0; index < 8; index++)
			await world.client(Studio).try.book({ id: `b-${index}`, pays: false });
	};
	const { stories } = await run(bookOften, [withFee], { entries: 1, settleMs: 10_000 });
	const [story = []] = Object.values(stories);
	const count = (text: string) => story.filter((step) => step.text.includes(text)).length;
	assert.ok(count('taken + 1') > 2);
	assert.equal(count('taken - 1'), count('taken + 1'));
});

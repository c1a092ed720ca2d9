// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these strings are source code
// Warnings and stories in an app whose query library copies every column.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type SimulateOptions, simulate, type World } from '@flotilla/simulator';
import { type Edit, edited } from '../../edited.ts';
import { quiet } from '../../quiet.ts';
import { Studio } from './contracts.ts';

const app = import.meta.resolve('./app.ts');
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

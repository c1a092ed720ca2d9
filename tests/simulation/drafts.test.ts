// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these strings are source code
// Correct code that had got a warning of a race, each beside the bug that it resembles.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import type { Client } from 'flotilla';
import { Drafts } from './drafts/app.ts';
import { type Edit, edited } from './edited.ts';
import { namesOf } from './passes/runs.ts';
import { quiet } from './quiet.ts';

const app = import.meta.resolve('./drafts/app.ts');
const first = { id: 'd-1', title: 'First' };
const second = { id: 'd-2', title: 'Second' };

type Calls = (drafts: Client<typeof Drafts>) => Promise<unknown>;

/** Runs `rival` between the read and the write of `waiting`. */
async function namesAfter(waiting: Calls, rival: Calls, ...edits: readonly Edit[]) {
	const options = { ...quiet, warnings: true, replacements: edited(app, edits) };
	const report = await simulate(app, options, async (world) => {
		const drafts = world.client(Drafts);
		await drafts.create(first);
		await Promise.all([waiting(drafts), world.sleep(100).then(() => rival(drafts))]);
	});
	return namesOf(report);
}

describe('a change in the same commit', () => {
	const submit: Calls = (drafts) => drafts.submit({ id: first.id });
	const rename: Calls = (drafts) => drafts.rename({ ...first, title: 'Other' });

	test("is not blamed for the command's own write", async () => {
		assert.deepEqual(await namesAfter(submit, rename), []);
	});

	test('still counts if the command has used its column', async () => {
		const checking: Edit = ["draft.status !== 'open'", "draft.title !== 'First'"];
		assert.deepEqual(await namesAfter(submit, rename, checking), [
			'suspected race in drafts@1/submit',
		]);
	});
});

describe('a row that has taken a unique value', () => {
	const claim: Calls = (drafts) => drafts.claim({ ...second, id: 'd-3' });
	const createAndRemove =
		(id: string): Calls =>
		async (drafts) => {
			await drafts.create(second);
			await drafts.remove({ id });
		};

	test('may have given it up in the same commit', async () => {
		assert.deepEqual(await namesAfter(claim, createAndRemove(second.id)), []);
	});

	test('may have come while the result of the query was on its way', async () => {
		const alone: Edit = ['({ id }) => resuming(tx(', '({ id }) => Promise.resolve(tx('];
		const options = { ...quiet, instances: 2, warnings: true, replacements: edited(app, [alone]) };
		const report = await simulate(app, options, async (world) => {
			world.setDistance(['drafts-1'], ['db-drafts'], 100);
			world.faults.partition(['client-1'], ['drafts-2']);
			world.faults.partition(['client-2'], ['drafts-1']);
			const [far, near] = [
				world.client(Drafts, { on: 'client-1' }),
				world.client(Drafts, { on: 'client-2' }),
			];
			const claiming = claim(far);
			// The query reaches the database after a round trip for the idempotency key.
			await world.sleep(440);
			await near.create(second);
			await world.sleep(600);
			await near.remove({ id: second.id });
			await Promise.all([far.resume(), claiming]);
			assert.equal(world.rows('drafts')`select id from drafts`[0]?.id, 'd-3');
		});
		assert.deepEqual(namesOf(report), []);
	});

	test('still counts without a constraint, if another row is removed', async () => {
		assert.deepEqual(await namesAfter(claim, createAndRemove(first.id), [' unique', '']), [
			'suspected race in drafts@1/claim',
		]);
	});
});

describe('a new row', () => {
	const expire: Calls = (drafts) => drafts.expire({});
	const create: Calls = async (drafts) => {
		await drafts.create(second);
		await drafts.resume();
	};

	test('can wait for the next sweep', async () => {
		assert.deepEqual(await namesAfter(expire, create), []);
	});

	test('can wait for a sweep that has its deadline on the left', async () => {
		const flipped: Edit = ['updated_at < ${Date.now()}', '${Date.now()} > updated_at'];
		assert.deepEqual(await namesAfter(expire, create, flipped), []);
	});

	test('can wait for a sweep whose input is the size of its batch, and nothing else', async () => {
		const expireTen: Calls = (drafts) => drafts.expire({ size: 10 });
		const namesWith = (clause: string) =>
			namesAfter(
				expireTen,
				create,
				['expire: async ()', 'expire: async ({ size })'],
				['${Date.now()}`', `\${Date.now()} ${clause} \${size}\``],
			);
		assert.deepEqual(await namesWith('limit'), []);
		assert.deepEqual(await namesWith('and length(title) <'), ['suspected race in drafts@1/expire']);
	});

	const bugs: Readonly<Record<string, Edit>> = {
		'relies on its absence': [
			'${Date.now()}`',
			"${Date.now()} and not exists (select 1 from drafts where title = 'Second')`",
		],
		'has counted without it': [
			'(Id)`select id from',
			'(Id.extend({ n: z.int() }))`select id, (select cast(count(*) as integer) from drafts) as n from',
		],
		'should reach all rows': [' and updated_at < ${Date.now()}', ''],
		'compares something else than a time': ['${Date.now()}', '${5}'],
		'also records that none is left': [
			'for (const { id } of old)',
			"await t.run`insert into drafts values ('none', 'None', 'closed', 0)`; for (const { id } of old)",
		],
	};
	for (const [name, bug] of Object.entries(bugs)) {
		test(`is missed by a command that ${name}`, async () => {
			assert.deepEqual(await namesAfter(expire, create, bug), [
				'suspected race in drafts@1/expire',
			]);
		});
	}
});

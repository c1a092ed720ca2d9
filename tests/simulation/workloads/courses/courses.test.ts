// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the strings are source text
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Report, simulate, type World } from '@flotilla/simulator';
import { type Edit, edited } from '../../edited.ts';
import { quiet } from '../../quiet.ts';
import { type Calls, namesOf } from '../../scenarios.ts';
import { Courses } from './contracts.ts';

const app = import.meta.resolve('./app.ts');

function run(calls: Calls, edits: readonly Edit[], seed = 1): Promise<Report> {
	const options = { ...quiet, seed, warnings: true, replacements: edited(app, edits) };
	return simulate(app, options, async (world) => {
		await calls(world);
		await world.sleep(3_000);
	});
}

function clientOf(world: World) {
	return world.client(Courses, { principal: { subject: 'ada', issuer: 'test', scopes: ['user'] } });
}

test('in some runs a user never joins, so a job that assumes a membership fails', async () => {
	let seed = 0;
	for (let hasNewcomer = false; !hasNewcomer;) {
		assert.ok(++seed <= 8, 'all users have joined in all runs');
		const calls: Calls = async (world) => {
			await world.runWorkload();
			const others = world.rows('courses')`
				select id from enrolments where status = 'passed' and student not in (select student from members)`;
			hasNewcomer = others.length > 0;
		};
		assert.deepEqual(namesOf(await run(calls, [], seed)), []);
	}
	const bug: Edit = ['if (member === undefined) return;', ''];
	const report = await run((world) => world.runWorkload(), [bug], seed);
	assert.deepEqual(namesOf(report), ['courses@1/reward threw TypeError']);
});

test('a job that compares the token of its claim is no late write', async () => {
	const claiming: readonly Edit[] = [
		['is_open bigint not null)', 'is_open bigint not null, claim_id text)'],
		['values (${courseId}, 1)`;', 'values (${courseId}, 1, null)`;'],
		[
			't.enqueue.self.confirm({ enrolmentId, round: 1 }',
			'await t.run`update courses set claim_id = ${enrolmentId} where id = ${courseId}`;\n' +
				"t.enqueue.self.confirm({ enrolmentId: courseId + ' ' + enrolmentId, round: 1 }",
		],
		[
			"update enrolments set status = 'confirmed'\n\t\t\t\t\twhere id = ${enrolmentId} and round = ${round} and status = 'pending'",
			"update courses set is_open = 2 where id = ${enrolmentId.split(' ')[0]} GUARD",
		],
	];
	const calls: Calls = async (world) => {
		const course = await clientOf(world).offer();
		await clientOf(world).enrol(course);
		await clientOf(world).finish(course);
	};
	const namesWith = async (guard: string) =>
		namesOf(await run(calls, [...claiming, ['GUARD', guard]]));
	assert.deepEqual(await namesWith(''), ['suspected race in courses@1/confirm']);
	assert.deepEqual(await namesWith("and claim_id = ${enrolmentId.split(' ')[1]}"), []);
});

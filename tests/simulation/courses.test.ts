// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the strings are source text
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Report, simulate, type World } from '@flotilla/simulator';
import { Courses } from './courses/contracts.ts';
import { type Edit, edited } from './edited.ts';
import { type Calls, namesOf } from './passes/runs.ts';
import { quiet } from './quiet.ts';

const app = import.meta.resolve('./courses/app.ts');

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

/** One of the two enrolments of a course is cancelled. Then that course finishes, or another one. */
function finishing(which: 'same' | 'other'): Calls {
	return async (world) => {
		const client = clientOf(world);
		const courses = { same: await client.offer(), other: await client.offer() };
		for (const course of [courses.same, courses.other, courses.other]) await client.enrol(course);
		await client.drop(await client.enrol(courses.same));
		await client.finish(courses[which]);
	};
}

describe('an update of all rows of a parent', () => {
	const guard = " and status in ('pending', 'confirmed')";
	const bug: Edit = [guard, ''];
	const warning = 'courses@1/finish also changes rows that have ended';

	for (const returned of ['student', '*']) {
		test(`gets a warning if it includes a cancelled row, with \`returning ${returned}\``, async () => {
			const returning: Edit = ['returning student', `returning ${returned}`];
			const report = await run(finishing('same'), [bug, returning]);
			assert.deepEqual(namesOf(report), [warning]);
			assert.match(
				report.warnings[0]?.message ?? '',
				/from 'cancelled' to 'passed'.*ended .*'cancelled'.*changed /s,
			);
		});
	}

	test('is no problem if the cancelled row has another parent', async () => {
		assert.deepEqual(namesOf(await run(finishing('other'), [bug])), []);
	});

	test('is no problem if only a row with the same id in another parent is cancelled', async () => {
		const numbered: readonly Edit[] = [
			['id text primary key, course_id', 'id text not null, course_id'],
			['values (${enrolmentId}, ${courseId}', 'values (${principal.subject}, ${courseId}'],
			[
				"set status = 'cancelled' where id = ${enrolmentId}",
				"set status = 'cancelled' where id = ${'ada'} and course_id = ${enrolmentId}",
			],
		];
		const calls: Calls = async (world) => {
			const client = clientOf(world);
			const [first, second] = [await client.offer(), await client.offer()];
			for (const course of [first, second, second]) await client.enrol(course);
			await client.drop({ enrolmentId: first.courseId });
			await client.finish(second);
		};
		assert.deepEqual(namesOf(await run(calls, [bug, ...numbered])), []);
	});

	test('is no problem if its state is that of a reset or a shutdown', async () => {
		const resets =
			`new created DRAFT open todo to_do not-started ready pending queued waiting active inactive free
			available unavailable scheduled superseded obsolete outdated stale disabled deactivated suspended paused frozen
			blocked hidden`.split(/\s+/);
		// The first suspicion becomes the warning. The last state only contains such a word.
		const states = [...resets, 'renewed'];
		const next = `(globalThis.states ??= ${JSON.stringify(states)}).shift()`;
		const calls: Calls = async (world) => {
			for (const _ of states) await finishing('same')(world);
		};
		const { warnings } = await run(calls, [
			bug,
			["1, 'pending')", "1, 'applied')"],
			["set status = 'passed'", `set status = \${${next}}`],
		]);
		assert.match(warnings[0]?.message ?? '', /from 'cancelled' to 'renewed'/);
	});

	const idioms: Readonly<Record<string, readonly Edit[]>> = {
		'checks the state': [],
		'ends all rows': [bug, ["set status = 'passed'", "set status = 'archived'"]],
		'begins again with all rows': [bug, ["set status = 'passed'", "set status = 'draft'"]],
		'returns all rows to the state of a new one': [
			bug,
			["1, 'pending')", "1, 'applied')"],
			["set status = 'passed'", "set status = 'applied'"],
		],
		'checks another column of the cancellation': [
			[guard, ' and round = ${1}'],
			["set status = 'cancelled'", "set status = 'cancelled', round = 0"],
		],
		'follows the removal of the row from its parent': [
			bug,
			["set status = 'cancelled'", "set status = 'cancelled', course_id = ''"],
		],
		'follows the deletion of the row': [
			bug,
			[
				'await t.run`update courses set is_open',
				"await t.run`delete from enrolments where status = 'cancelled'`; await t.run`update courses set is_open",
			],
		],
	};
	for (const [idiom, edits] of Object.entries(idioms)) {
		test(`is no problem if it ${idiom}`, async () => {
			// A further enrolment keeps it an update of several rows.
			const calls: Calls = async (world) => {
				const client = clientOf(world);
				const course = await client.offer();
				await Promise.all([client.enrol(course), client.enrol(course)]);
				await client.drop(await client.enrol(course));
				await client.finish(course);
			};
			assert.deepEqual(namesOf(await run(calls, edits)), []);
		});
	}
});

test('a further condition beside the id does not hide that a job revives a cancelled row', async () => {
	const calls: Calls = async (world) => {
		const client = clientOf(world);
		await client.drop(await client.enrol(await client.offer()));
	};
	assert.deepEqual(namesOf(await run(calls, [])), []);
	assert.deepEqual(namesOf(await run(calls, [[" and status = 'pending'`", '`']])), [
		'suspected race in courses@1/confirm',
	]);
});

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

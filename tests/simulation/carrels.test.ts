// A timer of a state that its row has left and entered again.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Report, simulate } from '@flotilla/simulator';
import { Carrels } from './carrels/contracts.ts';
import { type Edit, edited } from './edited.ts';
import { namesOf } from './passes/runs.ts';
import { quiet } from './quiet.ts';

const app = import.meta.resolve('./carrels/app.ts');
const HOUR_MS = 3_600_000;
const warning = 'carrels@1/clear ignores that its timer was restarted';

const CHECK = ' || carrel.absences !== absence';
const CLEAR = `update carrels set state = 'cleared' where id = \${id}`;
const ENQUEUE = 't.enqueue.self.clear({ id, absence }, { delayMs: HOUR_MS });';
const bug: Edit = [CHECK, ''];
const save = (state: string): string =>
	`insert into carrels (id, state, absences, left_at_ms) values (\${id}, '${state}', 1, 0) on conflict (id) do update set state = excluded.state, absences = excluded.absences`;
const enqueuing = (options: string): Edit => ['{ delayMs: HOUR_MS }', options];

/** A reader leaves twice. Then both timers are due. */
function leaveTwice(edits: readonly Edit[]): Promise<Report> {
	const options = { ...quiet, warnings: true, replacements: edited(app, edits) };
	return simulate(app, options, async (world) => {
		const principal = { subject: 'ada', issuer: 'test', scopes: ['user'] };
		const carrels = world.client(Carrels, { principal });
		const carrel = await carrels.take();
		await carrels.leave(carrel);
		await carrels.comeBack(carrel);
		await world.sleep(2_000);
		await carrels.leave(carrel);
		world.skipTime(HOUR_MS - 1_000);
		await world.sleep(5_000);
	});
}

describe('a job that ends a later stay of its row in a state', () => {
	test('gets a warning with both timers and its write', async () => {
		const report = await leaveTwice([bug]);
		assert.deepEqual(namesOf(report), [warning]);
		assert.match(
			report.warnings[0]?.message ?? '',
			/enqueued .*\n +left .*'occupied'.*\n +restarted .*enqueue.*\n +read .*\n(?: +from .*\n)? +ended .*'cleared'/,
		);
	});

	test('gets it however the timer and the write are written', async () => {
		const variants: Readonly<Record<string, readonly Edit[]>> = {
			'a time instead of a delay': [bug, enqueuing('{ at: new Date(Date.now() + HOUR_MS) }')],
			'a deletion': [bug, [CLEAR, `delete from carrels where id = \${id}`]],
			'a condition instead of a read': [
				['const carrel = await find(t, id);', ''],
				[`if (carrel?.state !== 'away'${CHECK}) return;`, ''],
				[CLEAR, `${CLEAR} and state = 'away'`],
			],
			'a save of the whole row': [bug, [CLEAR, save('cleared')]],
			'saves by all commands': [
				bug,
				[CLEAR, save('cleared')],
				[`update carrels set state = 'occupied' where id = \${id}`, save('occupied')],
			],
			'a counter that does not move': [['before.absences + 1', 'before.absences']],
			'a key for each timer': [bug, enqueuing('{ delayMs: HOUR_MS, jobKey: id + absence }')],
		};
		for (const [name, edits] of Object.entries(variants))
			assert.deepEqual(namesOf(await leaveTwice(edits)), [warning], name);
	});

	test('gets none if it has a reason', async () => {
		const variants: Readonly<Record<string, readonly Edit[]>> = {
			'it compares a counter': [],
			'it compares a counter before a save': [[CLEAR, save('cleared')]],
			'it compares a time': [[CHECK, ' || carrel.leftAtMs > Date.now() - HOUR_MS / 2']],
			'its statement compares a time': [
				bug,
				[CLEAR, `${CLEAR} and left_at_ms <= \${Date.now() - HOUR_MS / 2}`],
			],
			'it decides by another table': [
				[CHECK, ` || (await t.first(z.object({}))\`select 1 from excuses\`)`],
			],
			'the second timer replaces the first': [bug, enqueuing('{ delayMs: HOUR_MS, jobKey: id }')],
			'the first timer is kept on purpose': [
				bug,
				enqueuing("{ delayMs: HOUR_MS, jobKey: id, ifExists: 'keep' }"),
			],
			'only the first absence starts a timer': [bug, [ENQUEUE, `if (absence === 1) ${ENQUEUE}`]],
			'both timers are for closing time': [bug, enqueuing('{ at: new Date("2026-01-01T01:00Z") }')],
			'both delays end at closing time': [
				bug,
				enqueuing('{ delayMs: Date.parse("2026-01-01T01:00Z") - Date.now() }'),
			],
		};
		for (const [name, edits] of Object.entries(variants))
			assert.deepEqual(namesOf(await leaveTwice(edits)), [], name);
	});

	test('shows in a generated workload', async () => {
		const namesIn = async (edits: readonly Edit[]): Promise<readonly string[]> => {
			const names = [];
			for (const seed of [1, 2, 3, 4, 5, 6, 7, 8]) {
				const options = { ...quiet, seed, replacements: edited(app, edits) };
				const report = await simulate(app, options, (world) => world.runWorkload({ calls: 21 }));
				names.push(...namesOf(report));
			}
			return names;
		};
		assert.deepEqual(await namesIn([]), []);
		const found = await namesIn([bug]);
		assert.deepEqual(new Set(found), new Set([warning]));
		// By chance alone, it shows in one of ten seeds.
		assert.ok(found.length >= 3, `${found.length} seeds`);
	});
});

// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the strings are source text
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Counterexample, simulate } from '@flotilla/simulator';
import { type Edit, edited } from '../edited.ts';

const app = import.meta.resolve('./studio.ts');
const COMMANDS = ['draft', 'book', 'attend', 'earn', 'spend', 'turn'];

/** Searches with some commands, and replays the counterexample in a new simulation. */
async function verdictOf(edits: readonly Edit[], commands = COMMANDS): Promise<string> {
	const exclude = COMMANDS.filter((name) => !commands.includes(name));
	const run = (oracles: 'search' | Counterexample) =>
		simulate(app, { seed: 1, oracles, replacements: edited(app, edits) }, async (world) => {
			world.double('https://shop.example', () => Response.json({}));
			await world.runWorkload({ calls: 8, exclude: exclude.map((name) => `lessons.${name}`) });
		});
	const { oracles, failures } = await run('search');
	assert.deepEqual(failures, []);
	if (oracles?.counterexample === undefined) return 'passes';
	const [failure] = (await run(oracles.counterexample)).failures;
	return `${failure?.name}\n${failure?.message}`;
}

test('the correct app passes', async () => {
	assert.equal(await verdictOf([]), 'passes');
});

test('the search fills a room, although each booking needs a new lesson', async () => {
	const edits: Edit[] = [
		[' where seats < 12', ''],
		[
			'take: async (_, { errors }) => {',
			'take: async (_, { errors }) => { if ((await seats()).count >= 12) throw errors.full({});',
		],
	];
	const verdict = await verdictOf(edits, ['draft', 'book']);
	assert.match(verdict, /^race in room@1\/take\n.*earlier requests.*seats 11 → 13/s);
});

test('a compensation that writes back an old value erases its rival', async () => {
	const edit: Edit = [
		'(_old, t) =>\n\t\t\t\t\t\t\t\tvoid (await t.run`update pupil set credit = credit + ${level}`)',
		'(old, t) => void (await t.run`update pupil set credit = ${old}`)',
	];
	assert.match(await verdictOf([edit], ['earn', 'spend']), /^race in lessons@1\/spend/);
});

test('the rivals of a command include one with another value', async () => {
	const edit: Edit = ["dial: 'main'", 'dial: crypto.randomUUID()'];
	assert.match(await verdictOf([edit], ['turn']), /^race in room on lessons@1\/turned\n/);
});

test('a request whose idempotency key is new in each attempt is repeated after a crash', async () => {
	const edit: Edit = ["key': idempotencyKey", "key': crypto.randomUUID()"];
	const verdict = await verdictOf([edit], ['spend']);
	assert.match(verdict, /^a crash changes the effect of lessons@1\/spend\n.*sent .*await fetch/s);
});

test('a job races with its cancellation, although an hourly schedule comes first', async () => {
	const edit: Edit = ["'e' where id = ${id} and state = 'c'", "'e' where id = ${id}"];
	const verdict = await verdictOf([edit], ['draft', 'book', 'attend']);
	assert.match(verdict, /^race in lessons@1\/lapse\n/);
});

test('a call after the commit is the line of its finding, and a comment there dismisses it', async () => {
	const withCalls = (comment: string): Edit[] => [
		[
			'earn: ({ level }) =>\n\t\t\t\ttx(async (t) => void (await t.run`update pupil set credit = credit + ${level}`)),',
			`earn: async ({ level }) => {
				await tx(async (t) => void (await t.run\`update pupil set credit = credit + \${level}\`));
				${comment}
				await call.room.free();
				await call.room.take();
			},`,
		],
	];
	const verdict = await verdictOf(withCalls(''), ['earn']);
	assert.match(verdict, /^a crash changes .*lost .*call\.room\..*ignore partial-effect/s);
	const comment = '// flotilla-ignore partial-effect: a seat is a gift';
	assert.equal(await verdictOf(withCalls(comment), ['earn']), 'passes');
});

test('a saga that frees a row by an ordinary step may make its rival fail', async () => {
	const principal = { subject: 'ada', issuer: 'test', scopes: ['user'] };
	const request = (id: number, isPaid: boolean) => ({
		id,
		operation: 'berths.request',
		input: { berthId: 'b-3', isPaid },
		principal,
		idempotencyKey: `key-${id}`,
	});
	const probes = [{ ...request(3, true), operation: 'berths.book' }];
	const oracles = { setup: [], requests: [request(1, false), request(2, true)], probes };
	const berths = import.meta.resolve('../checks/berths/app.ts');
	const report = await simulate(berths, { seed: 1, oracles }, (world) => world.runWorkload());
	assert.deepEqual(report.failures, []);
	assert.ok(Number(report.oracles?.schedules) > 4);
});

// The simulator does not check types. A wrong argument must not make a scenario pass without doing what it says.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate, simulation, type World } from '@flotilla/simulator';
import { quiet } from '../quiet.ts';
import { Garden } from './garden/app.ts';

const PROVIDER = 'https://pay.example';

function run(scenario: (world: World) => unknown) {
	const options = { ...quiet, settleMs: 1_000 };
	return simulate(import.meta.resolve('./garden/app.ts'), options, async (world) => {
		world.double(PROVIDER, () => new Response());
		await scenario(world);
	});
}

const missing = undefined as never;
const work = async () => {};

const mistakes: Readonly<Record<string, readonly [(world: World) => unknown, RegExp]>> = {
	'a sleep without a duration': [(world) => world.sleep(missing), /'sleep'.*not undefined/],
	'a sleep for a string': [(world) => world.sleep('5s' as never), /'sleep'.*not '5s'/],
	'a missing count': [(world) => world.times(missing, work), /'times'.*not undefined/],
	'a negative count': [(world) => world.times(-1, work), /'times'.*not -1/],
	'a fractional count': [(world) => world.times(0.5, work), /'times'.*not 0\.5/],
	'a retry of a promise': [(world) => world.retry(work() as never), /'retry' takes a function/],
	'a double without a handler': [(world) => world.double(PROVIDER, missing), /'double' takes a/],
	'an invariant of rows': [
		(world) => world.always('x', 'garden', [] as never),
		/'always' takes a query or a function/,
	],
	'a situation as a function': [
		(world) => world.sometimes('x', (() => false) as never),
		/'sometimes' takes a boolean/,
	],
	'a situation as rows': [
		(world) => world.sometimes('x', [] as never),
		/'sometimes' takes a boolean/,
	],
	'the instances of an unknown service': [
		(world) => world.instances('gardn'),
		/no service 'gardn'\. There are: garden/,
	],
	'a client with a bare principal': [
		(world) => world.client(Garden, { subject: 'ada' } as never),
		/'client' has no option 'subject'/,
	],
	'a partition of names': [
		({ faults }) => faults.partition('garden-1' as never, ['db-garden']),
		/'partition' takes lists of machines, not 'garden-1'/,
	],
	'a pause without a duration': [
		({ faults }) => faults.pause('garden-1', missing),
		/'pause'.*not undefined/,
	],
	'a jump by a string': [
		({ faults }) => faults.jumpClock('garden-1', '1h' as never),
		/'jumpClock'.*not '1h'/,
	],
	'a pause of a double': [({ faults }) => faults.pause(PROVIDER, 1), /is a double.*partition/],
	'a crash of a double': [({ faults }) => faults.crash(PROVIDER), /is a double.*partition/],
	'a jump of a database server': [
		({ faults }) => faults.jumpClock('db-garden', 1),
		/'jumpClock' does not apply to the database server 'db-garden'/,
	],
	'a stop of a database server': [
		({ faults }) => faults.stop('db-garden'),
		/'stop' does not apply to the database server/,
	],
};

for (const [mistake, [scenario, expected]] of Object.entries(mistakes)) {
	test(`${mistake} fails the scenario at its line`, async () => {
		const { failures } = await run(scenario);
		const { kind, message, place = '' } = failures[0] ?? assert.fail('It is clean.');
		assert.equal(kind, 'scenario');
		// Its later lines quote this file.
		assert.match(message.split('\n')[0] ?? '', expected);
		assert.match(place, /scenario-mistakes\.test\.ts:\d+$/);
	});
}

test('a check that is declared after the scenario has ended is not ignored', async () => {
	const { failures } = await run((world) =>
		world.eventually('outer', () => world.eventually('inner', () => false)),
	);
	assert.match(
		failures[0]?.message ?? '',
		/^The check 'inner' was declared after the scenario had ended/,
	);
});

test('a condition that is undefined has not happened', async () => {
	const { sometimes } = await run((world) => {
		world.sometimes('by default');
		world.sometimes('of a missing row', undefined);
	});
	assert.deepEqual(sometimes, { 'by default': 1, 'of a missing row': 0 });
});

test('a simulation without its options, and an app with a relative path, say what to write', async () => {
	assert.throws(
		() => simulation('x', 'file:///app.ts', work as never, missing),
		/'x' has no scenario.*with \{\} for no options/,
	);
	await assert.rejects(simulate('./garden/app.ts', quiet, work), /import\.meta\.resolve/);
});

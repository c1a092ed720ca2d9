import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type SimulateOptions, simulate, type World } from '@flotilla/simulator';
import { type Letter, Mailer, mailServer } from './mailer.ts';

const app = import.meta.resolve('./mailer.ts');
const quiet = { seed: 1, instances: 1, clients: 1, faults: 'none' } as const;
const send = (world: World, to: string): Promise<string> => world.client(Mailer).send({ to });

/** Runs a scenario twice, which must pass with one hash. */
async function holds(
	scenario: (world: World) => Promise<void>,
	url = app,
	options: SimulateOptions = quiet,
) {
	const first = await simulate(url, options, scenario);
	assert.deepEqual(first.failures, []);
	assert.equal((await simulate(url, options, scenario)).traceHash, first.traceHash);
}

async function failureOf(scenario: (world: World) => Promise<unknown>): Promise<string> {
	const { failures } = await simulate(app, quiet, async (world) => void (await scenario(world)));
	return failures[0]?.message ?? 'none';
}

test('a double gets copies of the arguments, and its result or error returns', () =>
	holds(async (world) => {
		const letters: Letter[] = [];
		world.resource(mailServer, {
			send(letter) {
				if (letter.to === 'nobody') throw Object.assign(new Error('No such user'), { code: 550 });
				return { id: `m${letters.push(letter)}`, extra: letter.extra };
			},
		});
		assert.equal(await send(world, 'ada'), 'm1');
		assert.equal(await send(world, 'values'), 'true 3');
		assert.equal(await send(world, 'nobody'), '550: No such user');
		const values = [Buffer.from('a'), Uint8Array.of(1), new Date(2), 3n, new Map([[4, undefined]])];
		assert.deepEqual(letters[1]?.extra, values);
	}));

test('a call takes the time of its link, and fails before or after its effect', () =>
	holds(async (world) => {
		let effects = 0;
		const { machine } = world.resource(mailServer, {
			send({ to }) {
				if (to === 'after') world.faults.reset('mailer-1', machine);
				return { id: `m${++effects}` };
			},
		});
		world.setDistance(['mailer-1'], [machine], 100);
		const startMs = world.nowMs();
		assert.equal(await send(world, 'ada'), 'm1');
		assert.ok(world.nowMs() - startMs >= 200);
		assert.equal(await send(world, 'after'), 'ECONNRESET: read ECONNRESET');
		assert.equal(effects, 2);
		const sending = send(world, 'before');
		// The connection stands after 200 ms, and the request then needs another 100.
		await world.sleep(250);
		world.faults.reset('mailer-1', machine);
		assert.equal(await sending, 'ECONNRESET: read ECONNRESET');
		await world.sleep(5_000);
		assert.equal(effects, 2);
	}));

test('a double that the app lists is one server for all processes, and new in each run', () =>
	holds(
		async (world) => {
			const ids = await Promise.all([1, 2, 3, 4].map(() => send(world, 'ada')));
			assert.deepEqual(ids.sort(), ['m1', 'm2', 'm3', 'm4']);
		},
		import.meta.resolve('./mailer-with-double.ts'),
		{ ...quiet, instances: 2 },
	));

test('a resource without a double fails the run, also in a generated workload', async () => {
	const expected = /the resource mailServer .* world\.resource\(mailServer, \{ (?:send|touch): /;
	assert.match(await failureOf((world) => send(world, 'ada')), expected);
	assert.match(await failureOf((world) => world.runWorkload()), expected);
});

test('mistakes of a double or a call fail the run, although the handler catches all errors', async () => {
	const failureWith = (methods: object, to = 'ada'): Promise<string> =>
		failureOf((world) => world.resource(mailServer, methods) && send(world, to));
	assert.match(await failureWith({}), /'mailServer' does not implement 'send'/);
	assert.match(await failureWith({ send: () => assert.fail('unexpected') }), /unexpected/);
	assert.match(
		await failureWith({ send: () => new WeakMap() }),
		/'mailServer.send' must return data/,
	);
	assert.match(await failureWith({ send() {} }, 'callback'), /mailServer.send .*Only data reaches/);
});

test('the checks see the requests of resources and of node:https in the recording', async () => {
	const { failures, warnings } = await simulate(app, quiet, async (world) => {
		const seen = new Set<string>();
		/** Each effect happens once without its response. */
		const loseFirst = (effect: string, machine: string): void => {
			if (!seen.has(effect)) world.faults.reset('mailer-1', machine);
			seen.add(effect);
		};
		const { machine } = world.resource(mailServer, {
			send({ to }): object {
				loseFirst(`send ${to}`, machine);
				return {};
			},
			touch: (to): void => loseFirst(`touch ${to}`, machine),
		});
		world.double('https://partner.example', async (request) => {
			loseFirst(`post ${await request.text()}`, 'https://partner.example');
			return new Response();
		});
		await world.runWorkload({ exclude: ['mailer.send'], calls: 20 });
	});
	assert.deepEqual(failures, []);
	assert.deepEqual(warnings.map(({ name }) => name.replace(/ .*/, '')).sort(), [
		'mailer@1/deliver',
		'mailer@1/post',
	]);
	for (const { message } of warnings) assert.match(message, /sent +\S*mailer\.ts:\d+/);
});

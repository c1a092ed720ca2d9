import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { contract } from 'flotilla';
import { z } from 'zod';
import { seedsFrom } from '../findings/sim-test.ts';
import type { World } from '../scenario/scenario.ts';
import type { SimulateOptions } from './options.ts';
import { simulate } from './simulate.ts';

const Row = z.object({ id: z.string() });
const Rows = contract('rows', { version: 1, commands: { add: { input: Row } } });

const directory = mkdtempSync(join(import.meta.dirname, '.app-'));
after(() => rmSync(directory, { recursive: true }));
const file = join(directory, 'app.ts');
writeFileSync(
	file,
	`import { app, contract, service } from 'flotilla';
import { z } from 'zod';
const Rows = contract('rows', {
	version: 1,
	commands: { add: { input: z.object({ id: z.string() }) } },
	events: { added: { data: z.object({ id: z.string() }), key: 'id' } },
});
const rows = service(
	Rows,
	{ migrations: [{ name: '0001', sql: 'create table rows (id text primary key);' }] },
	({ tx }) => ({
		commands: { add: ({ id }) => tx(async (t) => void (await t.run\`insert into rows (id) values (\${id})\`)) },
	}),
);
export default app('rows', [rows]);
`,
);
const url = pathToFileURL(file).href;

/** A short run without faults. */
const run = (
	scenario: (world: World) => Promise<void> | void,
	options: Partial<SimulateOptions> = {},
) =>
	simulate(url, { seed: 1, instances: 1, faults: 'none', settleMs: 5_000, ...options }, scenario);

test('the processes of a run have its limits, and an unknown one is rejected', async () => {
	const codes: unknown[] = [];
	await run(
		async (world) => {
			const add = (id: string) =>
				world
					.client(Rows)
					.add({ id })
					.catch(({ code }) => void codes.push(code));
			await Promise.all(['a', 'b', 'c'].map(add));
		},
		{ limits: { callsInFlight: 2 } },
	);
	assert.deepEqual(codes, ['FLOTILLA_OVERLOADED']);
	const limits: object = { callsInFlihgt: 2 };
	await assert.rejects(
		run(() => {}, { limits }),
		/Did you mean 'callsInFlight'/,
	);
});

for (const instances of [1, 'one process'] as const) {
	test(`what looks at the committed state changes nothing (${instances})`, async () => {
		const { failures } = await run(
			async (world) => {
				await world.client(Rows).add({ id: 'a' });
				assert.throws(() => world.rows('rows')`delete from rows`, /readonly/);
				assert.throws(
					() => world.rows('rows')`with gone as (select 1) delete from rows`,
					/readonly/,
				);
				assert.deepEqual(
					world.rows('rows')`with one as (select id from rows) select * from one`.map(
						({ id }) => id,
					),
					['a'],
				);
				assert.throws(
					() => world.rows('rowz')`select id from rows`,
					/There is no database of 'rowz'. There are: rows/,
				);
				assert.throws(
					() => Reflect.apply(world.always, world, ['few', () => true]),
					/'few' lacks its service or its check/,
				);
				await world.client(Rows).add({ id: 'b' });
			},
			{ instances },
		);
		assert.deepEqual(failures, []);
	});
}

test('retrying what cannot work fails, and a wait that times out reports the last error', async () => {
	const wrong = await run(async (world) => {
		const add = world.client(Rows).add as (input: unknown) => Promise<void>;
		await world.retry(() => add({ id: 7 }));
	});
	assert.equal(wrong.failures[0]?.kind, 'scenario');
	assert.match(wrong.failures[0]?.message ?? '', /FLOTILLA_INPUT_INVALID/);

	const outage = await run(
		async (world) => {
			world.faults.crash('rows-1');
			world.faults.partition(['client-1'], ['rows-1']);
			const rows = world.client(Rows, { on: 'client-1' });
			for (;;) await world.retry(() => rows.add({ id: 'a' }));
		},
		{ forMs: 1_000, expectedErrors: ['FLOTILLA_DATABASE_CONSTRAINT'] },
	);
	assert.equal(outage.failures[0]?.kind, 'no progress');
	assert.match(outage.failures[0]?.message ?? '', /the last error in it was: FLOTILLA_/);
});

test('all processes of a machine have its name, as instances keep theirs over restarts', async () => {
	const { failures } = await run(async (world) => {
		const holders = new Set<string>();
		const untilHeldBy = async (count: number): Promise<void> => {
			while (holders.size < count) {
				await world.sleep(100);
				for (const { holder } of world.rows('rows')`select holder from flotilla_leases`) {
					holders.add(String(holder));
				}
			}
		};
		await untilHeldBy(1);
		world.faults.crash('rows-1');
		world.faults.restart('rows-1');
		await untilHeldBy(2);
		// A dispatcher holds its lease as `horizon/NAME/ID`, where the id is that of its process.
		assert.deepEqual(new Set([...holders].map((one) => one.split('/')[1])), new Set(['rows-1']));
	});
	assert.deepEqual(failures, []);
});

test('a service that the app does not have is named', async () => {
	await assert.rejects(
		run(() => {}, { instances: { rowz: 2 } }),
		{
			name: 'TypeError',
			message: "'instances' names 'rowz', but the app rows has: rows.",
		},
	);
});

test('an app that cannot be imported is named', async () => {
	const nowhere = pathToFileURL(join(tmpdir(), 'nowhere', 'app.ts')).href;
	await assert.rejects(
		simulate(nowhere, { seed: 1 }, () => {}),
		{
			name: 'TypeError',
			message: /nowhere\/app\.ts cannot be imported/,
		},
	);
});

test('an escape in the scenario is reported as one', async () => {
	const { failures } = await run(async () => {
		await fetch('http://127.0.0.1:1/');
	});
	assert.deepEqual(
		failures.map(({ kind }) => kind),
		['escape'],
	);
});

test('two failures of the scenario have two names, and one has the same in every seed', async () => {
	const failing = async (text: (seed: number) => string, seed: number) => {
		const { failures } = await run(
			(world) => {
				throw new Error(text(world.seed));
			},
			{ seed },
		);
		return failures[0]?.name;
	};
	const late = (seed: number) => `order ${seed} came ${seed * 3.5} ms too late`;
	assert.equal(await failing(late, 1), 'order … came … ms too late');
	assert.equal(await failing(late, 2), await failing(late, 1));
	assert.notEqual(await failing(() => 'order 1 is lost', 1), await failing(late, 1));
});

test('what an assertion says does not depend on the terminal', async () => {
	const { failures } = await run(() => {
		const error = new assert.AssertionError({
			actual: 'person-4',
			expected: { by: 'person-0' },
			operator: 'strictEqual',
			message: '\u001b[31mseat A6\u001b[39m\n\u001b[32mactual\u001b[39m expected',
		});
		throw error;
	});
	const message = "ERR_ASSERTION: seat A6\nactual:   'person-4'\nexpected: { by: 'person-0' }";
	assert.deepEqual(
		failures.map((failure) => failure.message.replace(/\n +thrown .*$/, '')),
		[message],
	);
});

test('a failure in the very last event of a run is reported', async () => {
	const swallowed = await run(async () => {
		await fetch('http://127.0.0.1:1/').catch(() => {});
	});
	assert.deepEqual(
		swallowed.failures.map(({ kind, name }) => [kind, name]),
		[['escape', 'fetch']],
	);
	const rejected = await run(() => {
		void Promise.reject(new Error('nobody waits for it'));
	});
	assert.deepEqual(
		rejected.failures.map(({ kind, name }) => [kind, name]),
		[['unhandled', 'nobody waits for it']],
	);
});

test('an unhandled rejection suggests an `await`, and its name keeps the version of an operation', async () => {
	const { failures } = await run(async (world) => {
		void Promise.reject(new Error('rows@12/add failed 3 times'));
		await world.sleep(1);
	});
	assert.equal(failures[0]?.name, 'rows@12/add failed … times');
	assert.match(failures[0]?.message ?? '', /`await`/);
});

test('a check that never succeeds is named, with the last error', async () => {
	const { failures } = await run(
		(world) => {
			world.faults.crash('rows-1');
			world.faults.partition(['client-1'], ['rows-1']);
			world.eventually('it responds', async () => {
				await world.retry(() => world.client(Rows, { on: 'client-1' }).add({ id: 'a' }));
			});
			world.eventually('it never does', () => new Promise(() => {}));
		},
		{ settleMs: 1_000 },
	);
	assert.deepEqual(
		failures.map(({ kind, name }) => [kind, name]),
		[['eventually', 'it never does']],
	);
	assert.match(failures[0]?.message ?? '', /had not been decided 1000 ms after/);
});

test('what must always hold cannot be asynchronous', async () => {
	const { failures } = await run(async (world) => {
		// @ts-expect-error The types reject it too.
		world.always('later', 'rows', async () => true);
		await world.client(Rows).add({ id: 'a' });
	});
	assert.deepEqual(
		failures.map(({ kind, name }) => [kind, name]),
		[['always', 'later']],
	);
	assert.match(failures[0]?.message ?? '', /it is asynchronous/);
});

test('an invariant that no commit follows is checked at the end', async () => {
	const { failures } = await run(async (world) => {
		await world.client(Rows).add({ id: 'a' });
		world.always('too late', 'rows', 'select * from rows');
	});
	assert.deepEqual(
		failures.map(({ kind, name }) => [kind, name]),
		[['always', 'too late']],
	);
});

test('a malformed check is rejected, not half applied', async () => {
	const two = await run(async (world) => {
		world.always('both', 'rows', 'select 1 where false; select * from rows');
		await world.client(Rows).add({ id: 'a' });
	});
	assert.match(two.failures[0]?.message ?? '', /only one statement.*select \* from rows/);
	const query = await run((world) => world.eventually('none', 'select * from rows' as never));
	assert.match(query.failures[0]?.message ?? '', /The check of 'none' is not a function/);
});

test('a scenario that does not wait for what it began is wrong', async () => {
	for (const begin of [
		(world: World) => void world.times(1, () => world.sleep(10)),
		(world: World) => void world.retry(() => world.sleep(10)),
	]) {
		const { failures } = await run(begin);
		assert.match(failures[0]?.message ?? '', /returned before .* had ended \(1 in progress\)/);
	}
	const { failures } = await run((world) =>
		world.times(1, () => world.retry(() => world.sleep(10))),
	);
	assert.deepEqual(failures, []);
});

test('any thrown value is reported', async () => {
	const thrown: readonly (readonly [thrown: unknown, message: RegExp])[] = [
		[new Proxy({}, { get: () => assert.fail(), has: () => assert.fail() }), /cannot be shown/],
		[Object.create(null), /\[Object: null prototype\] \{\}/],
		[{ stack: 5 }, /stack: 5/],
		[undefined, /undefined/],
		[null, /null/],
		['words', /words/],
	];
	for (const [value, message] of thrown) {
		const inScenario = await run(() => {
			throw value;
		});
		assert.match(inScenario.failures[0]?.message ?? '', message);
		const unhandled = await run(async (world) => {
			void Promise.reject(value);
			await world.sleep(10);
		});
		assert.equal(unhandled.failures[0]?.kind, 'unhandled');
		assert.match(unhandled.failures[0]?.message ?? '', message);
		const inCheck = await run(async (world) => {
			world.always('never', 'rows', () => {
				throw value;
			});
			await world.client(Rows).add({ id: 'a' });
		});
		assert.equal(inCheck.failures[0]?.kind, 'always');
		assert.match(inCheck.failures[0]?.message ?? '', message);
	}
});

test('unknown names are rejected, and nothing runs', async () => {
	const rejected: readonly (readonly [options: object, message: RegExp])[] = [
		[{ instance: 2 }, /There is no option 'instance'\. There are: seed, instances,/],
		[{ instances: 'two' }, /'instances' is 'two'/],
		[{ faults: 7 }, /'faults' is 7/],
		[{ only: '3' }, /'only' is not a list/],
		[{ drain: 'sink' }, /'drain' is sink/],
	];
	for (const [options, message] of rejected) {
		await assert.rejects(
			run(() => assert.fail('it ran'), options),
			{ name: 'TypeError', message },
		);
	}
	await assert.rejects(
		simulate({ old: url } as never, { seed: 1 }, () => {}),
		{ name: 'TypeError', message: /`\{ old, new \}` with two of them/ },
	);
	assert.throws(() => seedsFrom([]), /'seeds' is empty/);
	assert.throws(() => seedsFrom(0), /'seeds' is empty/);
});

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../../contract/contract.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Database } from '../../host/database.ts';
import { nodeHost } from '../../node/node-host.ts';
import { run } from '../../run/run.ts';
import type { RunOptions } from '../../run/run-options.ts';
import { app } from '../../service/app.ts';
import type { Environment } from '../../service/environment.ts';
import { service } from '../../service/service.ts';

const Amount = z.object({ amount: z.int() });
const account = {
	version: 1,
	queries: { balance: { output: Amount } },
	commands: {
		change: { input: Amount, output: Amount, errors: { tooPoor: Amount } },
		/** Calls another service before its own change. */
		forward: { input: Amount },
		touch: { idempotent: true },
		/** Has no transaction. */
		check: {},
		/** A saga. */
		later: { input: Amount },
	},
} as const;
const Euros = contract('euros', account);
const Dollars = contract('dollars', account);
const Exchange = contract('exchange', { version: 1, commands: { change: { output: Amount } } });
const needs = { euros: Euros, dollars: Dollars };
const migrations = [
	{ name: '0001', sql: 'create table entries (amount bigint not null check (amount >= -10))' },
	{ name: '0002', sql: 'insert into entries (amount) values (0)' },
];

function accountOf(of: typeof Euros | typeof Dollars) {
	return service(of, { migrations, needs: { dollars: Dollars } }, ({ tx, read, call, saga }) => ({
		queries: { balance: () => read((t) => t.one(Amount)`select amount from entries`) },
		commands: {
			change: ({ amount }, { errors }) =>
				tx(async (t) => {
					if (amount < -10) throw errors.tooPoor({ amount });
					return t.one(Amount)`update entries set amount = amount + ${amount} returning amount`;
				}),
			forward: async (input) => {
				await call.dollars.change(input);
			},
			touch: () => {},
			check: () => {},
			later: ({ amount }) =>
				saga(async (s) => {
					await s.tx('change', (t) => t.run`update entries set amount = amount + ${amount}`);
				}),
		},
	}));
}

type Work = (
	environment: Environment<typeof Exchange, typeof needs>,
) => Promise<{ amount: number }>;

/** Runs the app, with a command of a third service. */
async function openMarket(work: Work, options: Pick<RunOptions, 'middleware'> = {}) {
	const directory = await mkdtemp(join(tmpdir(), 'atomic-'));
	const exchange = service(Exchange, { needs, migrations: [] }, (environment) => ({
		commands: { change: () => work(environment) },
	}));
	const opened = new Map<string, Database>();
	const host = nodeHost();
	const fleet = await run(app('market', [accountOf(Euros), accountOf(Dollars), exchange]), {
		...options,
		dataDir: join(directory, 'data'),
		databases: {
			open: async (name, options) => {
				const database = await host.databases.open(name, options);
				opened.set(name, database);
				return database;
			},
		},
		host: { ...host, logs: { write: () => {}, flush: async () => {} } },
	});
	const close = async (): Promise<void> => {
		await fleet.close();
		await rm(directory, { recursive: true });
	};
	return { fleet, opened, [Symbol.asyncDispose]: close };
}

/** Runs that command twice, and returns its result or error, and both balances. */
async function outcomeOf(work: Work) {
	await using market = await openMarket(work);
	const { fleet, opened } = market;
	const change = () =>
		fleet
			.client(Exchange)
			.change(undefined, { idempotencyKey: 'once' })
			.catch((error: Error) => error);
	const outcome = await change();
	const again = await change();
	if (!(outcome instanceof Error)) assert.deepEqual(again, outcome, 'a retry gets the same result');
	const balances = [];
	for (const one of [Euros, Dollars]) balances.push((await fleet.client(one).balance()).amount);
	for (const database of opened.values()) assert.deepEqual(await database.prepared(), []);
	const code = outcome instanceof Error ? (outcome as unknown as { code: string }).code : 'done';
	return { code, balances };
}

test('all commands take effect, once', async () => {
	const { code, balances } = await outcomeOf(({ atomic, call }) =>
		atomic(async () => {
			await call.euros.change({ amount: -5 });
			return call.dollars.change({ amount: 5 });
		}),
	);
	assert.deepEqual({ code, balances }, { code: 'done', balances: [-5, 5] });
});

test('if one fails, none takes effect, even if the handler catches its error', async () => {
	const { code, balances } = await outcomeOf(({ atomic, call }) =>
		atomic(async () => {
			await call.euros.change({ amount: 5 });
			await Promise.all([-7, -7].map((amount) => call.dollars.change({ amount }))).catch(() => {});
			return { amount: 0 };
		}),
	);
	assert.deepEqual({ code, balances }, { code: 'FLOTILLA_HANDLER_FAILED', balances: [0, 0] });
});

for (const [code, aborts] of [
	['FLOTILLA_OVERLOADED', 0],
	['FLOTILLA_COMMIT_UNKNOWN', 1],
] as const) {
	test(`a participant that fails with ${code} gets ${aborts ? 'an' : 'no'} abort`, async (t) => {
		await using market = await openMarket(({ atomic, call }) =>
			atomic(async () => {
				await call.euros.change({ amount: -5 });
				await call.dollars.change({ amount: 5 }).catch(() => {});
				return { amount: 0 };
			}),
		);
		const { fleet, opened } = market;
		const dollars = opened.get('dollars') as Database;
		t.mock.method(dollars, 'prepare', () => Promise.reject(new FlotillaError(code, 'Injected.')));
		const decide = t.mock.method(dollars, 'decide');
		await assert.rejects(fleet.client(Exchange).change());
		assert.equal(decide.mock.callCount(), aborts);
		assert.deepEqual(await opened.get('euros')?.prepared(), []);
		assert.deepEqual(await fleet.client(Euros).balance(), { amount: 0 });
	});
}

test('the error of an aborted transaction names the command whose outcome is unknown', async (t) => {
	await using market = await openMarket(({ atomic, call }) =>
		atomic(() => call.dollars.change({ amount: 5 })),
	);
	const lost = new FlotillaError('FLOTILLA_COMMIT_UNKNOWN', 'Injected.');
	t.mock.method(market.opened.get('dollars') as Database, 'prepare', () => Promise.reject(lost));
	await assert.rejects(market.fleet.client(Exchange).change(), {
		code: 'FLOTILLA_ATOMIC_ABORTED',
		message: /because dollars@1\/change ended with FLOTILLA_COMMIT_UNKNOWN/,
	});
});

test('a participant without a transaction gets an abort if it fails after its response was prepared', async () => {
	await using market = await openMarket(
		({ atomic, call }) => atomic(() => call.euros.check().then(() => ({ amount: 0 }))),
		{
			middleware: async (_call, next) => {
				await next();
				throw new Error('The audit log is full.');
			},
		},
	);
	await assert.rejects(market.fleet.client(Exchange).change());
	assert.deepEqual(await market.opened.get('euros')?.prepared(), []);
});

test('a declared error that the handler catches leaves out only its own command', async () => {
	const { code, balances } = await outcomeOf(({ atomic, call }) =>
		atomic(async () => {
			assert.equal((await call.euros.try.change({ amount: -11 })).ok, false);
			await call.euros.change({ amount: -5 });
			return call.dollars.change({ amount: 5 });
		}),
	);
	assert.deepEqual({ code, balances }, { code: 'done', balances: [-5, 5] });
});

const wrong: Readonly<Record<string, readonly [Work, RegExp]>> = {
	'a second command of a service': [
		({ atomic, call }) =>
			atomic(async () => {
				await call.euros.change({ amount: 5 });
				return call.euros.change({ amount: 5 });
			}),
		/another command of 'euros' takes part/,
	],
	'an idempotency key': [
		({ atomic, call }) =>
			atomic(() => call.euros.change({ amount: 5 }, { idempotencyKey: 'mine' })),
		/its own idempotency key/,
	],
	'a command without a transaction': [
		({ atomic, call }) =>
			atomic(async () => {
				await call.euros.change({ amount: 5 });
				await call.dollars.touch();
				return { amount: 0 };
			}),
		/`idempotent`/,
	],
	'a command that calls others': [
		({ atomic, call }) =>
			atomic(async () => {
				await call.euros.forward({ amount: 5 });
				return { amount: 0 };
			}),
		/forward failed/,
	],
	'a command that is a saga': [
		({ atomic, call }) =>
			atomic(async () => {
				await call.euros.later({ amount: 5 });
				return { amount: 0 };
			}),
		/later failed/,
	],
	'its own saga': [
		({ atomic, saga }) => atomic(() => saga(async () => ({ amount: 0 }))),
		/second transaction/,
	],
	'its own transaction': [
		({ atomic, call, tx }) =>
			atomic(async () => {
				await call.euros.change({ amount: 5 });
				return tx(() => ({ amount: 0 }));
			}),
		/second transaction/,
	],
};

for (const [what, [work, reason]] of Object.entries(wrong)) {
	test(`\`atomic\` rejects ${what}, and changes nothing`, async () => {
		let rejection: unknown;
		const { code, balances } = await outcomeOf((environment) =>
			work(environment).catch((error) => {
				rejection = error;
				throw error;
			}),
		);
		assert.match(String(rejection), reason);
		assert.notEqual(code, 'done');
		assert.deepEqual(balances, [0, 0]);
	});
}

test('a command that two transactions call under one key takes part in each by itself', async () => {
	await using market = await openMarket(async () => ({ amount: 0 }));
	const { fleet, opened } = market;
	const operation = Euros.operations.get('change');
	assert.ok(operation);
	// As two instances of the exchange would call it: the first one is lost, and its caller calls the other.
	const callFor = (transaction: string) => {
		const branch = { transaction, instance: 'elsewhere' };
		const remote = { peer: 'exchange', depth: 1, priority: undefined, branch };
		return fleet.invoke(operation, { amount: 5 }, { idempotencyKey: 'once', remote } as never);
	};
	const [first, second] = [1, 2].map((digit) => `exchange/${String(digit).repeat(36)}`);
	assert.ok(first && second);
	const results = [callFor(first), callFor(second)];
	await results[0];
	const database = opened.get('euros') as Database;
	await database.decide(first, 'abort');
	await results[1];
	assert.deepEqual(
		(await database.prepared()).map(({ id }) => id),
		[second],
	);
	await database.decide(second, 'commit');
	assert.deepEqual(await fleet.client(Euros).balance(), { amount: 5 });
});

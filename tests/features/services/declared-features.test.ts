// The lines with `@ts-expect-error` are what JavaScript or a cast allows.
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import {
	type App,
	app,
	contract,
	type Environment,
	type Service,
	service,
	type Transaction,
} from 'flotilla';
import { adminClient, adminContract } from 'flotilla/admin';
import { counter, crdts } from 'flotilla/crdt';
import { feature } from 'flotilla/feature';
import { locks } from 'flotilla/locks';
import { type Fleet, run } from 'flotilla/run';
import { double } from 'flotilla/testing';
import { z } from 'zod';

const Notes = contract('notes', {
	version: 1,
	commands: { act: { output: z.string() } },
	events: { acted: { data: z.object({ id: z.string() }), key: 'id' } },
});
const Tags = contract('tags', { version: 1, queries: { get: { output: z.string() } } });
const migrations = [] as const;
const commands = { act: () => '' };

async function running<T>(tested: App, use: (fleet: Fleet) => Promise<T>): Promise<T> {
	await using data = await mkdtempDisposable(join(tmpdir(), 'flotilla-uses-'));
	await using fleet = await run(tested, { dataDir: data.path, logLevel: 'error' });
	return await use(fleet);
}

function act(...services: readonly Service[]): Promise<string> {
	return running(app('desk', services), (fleet) => fleet.client(Notes).act());
}

function missing(member: string, name: string, entryPoint: string): RegExp {
	return new RegExp(
		`'notes' uses \`${member}\`.*import \\{ ${name} \\} from '${entryPoint}'.*uses: \\[${name}\\]`,
	);
}

test('a member without its feature fails the start, and the error names the import', async () => {
	const cases = [
		[
			missing('lock', 'locks', 'flotilla/locks'),
			// @ts-expect-error
			service(Notes, { migrations, uses: [crdts] }, ({ lock: _ }) => ({ commands })),
		],
		[
			missing('crdt', 'crdts', 'flotilla/crdt'),
			// @ts-expect-error
			service(Notes, { migrations, uses: [locks] }, ({ crdt: _ }) => ({ commands })),
		],
		[
			missing('sessions', 'sessions', 'flotilla/sessions'),
			// @ts-expect-error
			service(Notes, { migrations }, ({ sessions: _ }) => ({ commands })),
		],
		[
			missing('elect', 'locks', 'flotilla/locks'),
			service(Notes, { migrations }, () => ({ commands, elect: { chief() {} } })),
		],
		// @ts-expect-error
		[missing('lock', 'locks', 'flotilla/locks'), double(Notes, ({ lock: _ }) => commands)],
	] as const;
	// That another service of the process has the features changes nothing.
	const tags = service(Tags, { migrations, uses: [locks, crdts] }, () => ({
		queries: { get: () => '' },
	}));
	for (const [message, notes] of cases) {
		await assert.rejects(
			running(app('desk', [tags, notes]), async () => {}),
			{ code: 'FLOTILLA_SERVICE_INVALID', message },
		);
	}
});

test('`t.fence` without its feature fails the transaction, and the error names the import', async () => {
	const notes = service(Notes, { migrations }, ({ tx }) => ({
		// @ts-expect-error
		commands: { act: () => tx((t) => t.fence({})) },
	}));
	const { cause } = await act(notes).then(
		() => assert.fail('it committed'),
		(error: Error) => error,
	);
	assert.match(String(cause), missing('t.fence', 'locks', 'flotilla/locks'));
});

test('lists of features are checked when they are defined', () => {
	const invalid = (message: RegExp) => ({ code: 'FLOTILLA_SERVICE_INVALID', message });
	const named = (name: string) => feature({ name, create: () => ({}) });
	const notes = (options: object) => service(Notes, options, () => ({ commands }));
	assert.throws(
		() => notes({ uses: ['locks'] }),
		invalid(/Entry 1 in `uses` of 'notes' is not a feature/),
	);
	assert.throws(() => notes({ aggregates: [{}] }), invalid(/'flotilla\/event-sourcing'/));
	assert.throws(
		() => notes({ projections: [] }),
		invalid(/import \{ projections \} from 'flotilla\/projections'/),
	);
	assert.throws(
		() => app('desk', [], { features: [(() => ({})) as never] }),
		invalid(/not a feature/),
	);
	assert.throws(
		() => app('desk', [notes({ uses: [locks, named('locks')] })]),
		invalid(/two different features named 'locks'/),
	);
	assert.throws(() => named('my feature'), invalid(/must be 1 to 40/));
});

test('a feature replaces neither a built-in one nor a member of the environment', async () => {
	const jobs = feature({ name: 'jobs', create: () => ({}) });
	await assert.rejects(
		act(service(Notes, { migrations, uses: [jobs] }, () => ({ commands }))),
		/'jobs' belongs to a built-in/,
	);
	const mine = feature({ name: 'mine', create: () => ({ environmentOf: () => ({ log: 1 }) }) });
	await assert.rejects(
		act(service(Notes, { migrations, uses: [mine] }, () => ({ commands }))),
		/adds `log`/,
	);
});

test('a member of a transaction replaces no other one', async () => {
	const adding = (name: string, member: string) =>
		feature({ name, create: () => ({ transactionOf: () => ({ [member]: 1 }) }) });
	const clashes = [
		[adding('a', 'emit')],
		[adding('a', 'run')],
		[adding('a', 'x'), adding('b', 'x')],
	];
	for (const uses of clashes) {
		const notes = service(Notes, { migrations, uses }, ({ tx }) => ({
			commands: { act: () => tx(() => '') },
		}));
		const { cause } = await act(notes).catch((error) => error);
		assert.match(String(cause), /adds `t\.\w+` to the transactions of 'notes'/);
	}
});

test('a feature with tables needs a service with a database', async () => {
	const tables = [{ name: '0001-trail', sql: 'create table trail (id text primary key)' }];
	const trail = feature({ name: 'trail', migrations: tables, create: () => ({}) });
	const tags = service(Tags, { uses: [trail] }, () => ({ queries: { get: () => '' } }));
	await assert.rejects(act(tags), /'tags' has no database for the tables of the feature 'trail'/);
});

test('an admin command of an unused feature is rejected, and its queries are empty', async () => {
	const operation = { description: 'Does nothing.', input: z.object({}), output: z.object({}) };
	const Unused = adminContract('unused', {
		scope: 'app',
		queries: { list: operation },
		commands: { set: operation },
	});
	const notes = service(Notes, { migrations }, () => ({ commands }));
	await running(app('desk', [notes]), async (fleet) => {
		const unused = adminClient(Unused, fleet);
		assert.deepEqual((await unused.list({})).items, []);
		await assert.rejects(unused.set({}), { code: 'FLOTILLA_ADMIN_OPERATION_UNKNOWN' });
	});
});

test("a user's feature adds typed members, and applies only to the services that use it", async () => {
	const seen: string[] = [];
	const stamps = feature({
		name: 'stamps',
		migrations: [{ name: '0001', sql: 'create table stamps (text text primary key)' }],
		create: ({ services, units }) => ({
			environmentOf: ({ contract }) => ({ own: contract.name }),
			clientOf: (_, needed) => ({ version: needed.version }),
			transactionOf: (_, t) => ({
				async stamp(text: string) {
					await t.run`insert into stamps values (${text})`;
					t.afterCommit(() => seen.push(`committed ${text}`));
				},
			}),
			implementationMembers: { motto: (_, motto: string) => void seen.push(motto) },
			middleware({ operation }, next) {
				seen.push(operation.address);
				return next();
			},
			start: async () => void seen.push(`${services.length} service, ${[...units.keys()]}`),
		}),
	});
	const needs = { tags: Tags };
	const notes = service(Notes, { needs, migrations, uses: [stamps] }, ({ own, call, tx }) => ({
		motto: 'ink first',
		commands: {
			async act() {
				const text = `${own} ${await call.tags.get()} ${call.tags.version.toFixed()}`;
				return tx((t) => t.stamp(text).then(() => text));
			},
		},
	}));
	const tags = service(Tags, { migrations }, (environment) => ({
		// @ts-expect-error
		queries: { get: () => String(environment.own) },
	}));
	// @ts-expect-error
	service(Notes, { uses: [stamps] }, () => ({ commands, motto: 7 }));
	assert.equal(await act(notes, tags), 'notes undefined 1');
	assert.deepEqual(seen, [
		'ink first',
		'1 service, notes',
		'notes@1/act',
		'committed notes undefined 1',
	]);
});

test('every transaction has the members of all features, and code for fewer features accepts it', async () => {
	const needs = { notes: Notes };
	const marks = feature({
		name: 'marks',
		create: () => ({ transactionOf: () => ({ mark: () => 'marked' }) }),
	});
	const plain = (environment: Environment<typeof Notes, typeof needs>) =>
		environment.currentTenant();
	const emit = (t: Transaction<typeof Notes, typeof needs>) => t.emit.acted({ id: 'a' });
	const [led, delivered] = [Promise.withResolvers<string>(), Promise.withResolvers<string>()];
	const notes = service(Notes, { needs, migrations, uses: [marks, locks] }, (environment) => ({
		commands: {
			act: () =>
				environment.saga((s) =>
					s.tx('mark', (t) => {
						emit(t);
						return plain(environment) ?? t.mark();
					}),
				),
		},
		on: { notes: { acted: (_, { t }) => delivered.resolve(t.mark()) } },
		elect: { chief: ({ tx }) => tx((t) => led.resolve(t.mark())) },
	}));
	const marked = await running(app('desk', [notes]), (fleet) =>
		Promise.all([fleet.client(Notes).act(), led.promise, delivered.promise]),
	);
	assert.deepEqual(marked, ['marked', 'marked', 'marked']);
});

test('a double uses features like a service', async () => {
	const notes = double(
		Notes,
		({ lock, crdt }) => {
			const calls = crdt('calls', counter);
			return {
				async act() {
					await using _held = await lock('act');
					await calls.add(1);
					return String(calls.get());
				},
			};
		},
		{ uses: [locks, crdts] },
	);
	assert.equal(await act(notes), '1');
});

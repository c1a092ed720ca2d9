import assert from 'node:assert/strict';
import { globSync, mkdtempDisposableSync, readFileSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { ManualClock } from '../../call/testing-manual-clock.ts';
import { contract } from '../../contract/contract.ts';
import type { LogRecord } from '../../host/logs.ts';
import { nodeHost } from '../../node/node-host.ts';
import { run } from '../../run/run.ts';
import { app } from '../../service/app.ts';
import { service } from '../../service/service.ts';
import { streamingLimits } from '../event-streaming/limits.ts';
import type { Projecting } from './definition.ts';
import { projections } from './feature.ts';
import { projection } from './projection.ts';

const Home = z.object({ id: z.string(), street: z.string().optional() });
const People = contract('people', {
	version: 1,
	commands: { move: { input: Home }, forget: { input: Home } },
	events: {
		moved: { data: Home, key: 'id', personal: { of: 'id', fields: ['street'] } },
		forgotten: { data: Home, key: 'id', erases: true },
	},
});
const people = service(People, { migrations: [] }, ({ tx }) => ({
	commands: {
		move: (home) => tx((t) => t.emit.moved(home)),
		forget: ({ id }) => tx((t) => t.emit.forgotten({ id })),
	},
}));

const homes = {
	version: 1,
	tables: { homes: { columns: 'id text, street text', indexes: ['street'] } },
	from: { people: People },
};
const moved = ({ id, street }: z.infer<typeof Home>, { t, tables }: Projecting<'homes'>) =>
	t.run`insert into ${tables.homes} values (${id}, ${street})`;
const careful = projection('careful', {
	...homes,
	on: {
		people: {
			moved,
			forgotten: ({ id }, { t, tables }) => t.run`delete from ${tables.homes} where id = ${id}`,
		},
	},
});

const Atlas = contract('atlas', {
	version: 1,
	queries: { list: { output: z.array(Home) } },
	commands: { touch: {} },
});
const atlas = service(
	Atlas,
	{ needs: { people: People }, migrations: [], projections: [careful] },
	({ read, tx }) => ({
		queries: {
			list: () =>
				read((t) => t.all(Home)`select * from ${careful.tables.homes}`, { after: 'people:latest' }),
		},
		commands: { touch: () => tx(() => {}) },
	}),
);

test('a projection gets personal fields, and after an erasure no file keeps a byte of them', async () => {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'erasure-'));
	await using fleet = await run(app('town', [people, atlas]), {
		dataDir: directory.path,
		logLevel: 'error',
	});
	const home = { id: 'ada', street: '12 St James Square' };
	const filesWithStreet = () =>
		globSync(join(directory.path, '**')).filter(
			(path) => statSync(path).isFile() && readFileSync(path).includes(home.street),
		);
	await fleet.client(People).move(home);
	assert.deepEqual(await fleet.client(Atlas).list(), [home]);
	assert.notDeepEqual(filesWithStreet(), []);
	await fleet.client(People).forget({ id: 'ada' });
	assert.deepEqual(await fleet.client(Atlas).list(), []);
	// A transaction waits its turn behind the purge.
	await fleet.client(Atlas).touch();
	assert.deepEqual(filesWithStreet(), []);
});

test('an erasure reaches a person whose id the schema normalizes', async () => {
	const Member = z.object({ id: z.string().toLowerCase(), street: z.string().optional() });
	const { commands, events } = People.definition;
	const Members = contract('people', {
		version: 1,
		commands,
		queries: { street: { output: z.string().nullable() } },
		events: {
			moved: { ...events.moved, data: Member },
			forgotten: { ...events.forgotten, data: Member },
		},
	});
	const members = service(Members, { migrations: [] }, ({ tx, events: log }) => ({
		commands: {
			move: (home) => tx((t) => t.emit.moved(home)),
			forget: ({ id }) => tx((t) => t.emit.forgotten({ id })),
		},
		queries: {
			async street() {
				for await (const { data } of log({ from: 'start' })) return data.street ?? null;
				return assert.fail('the log is empty');
			},
		},
	}));
	using directory = mkdtempDisposableSync(join(tmpdir(), 'erasure-'));
	await using fleet = await run(app('town', [members]), {
		dataDir: directory.path,
		logLevel: 'error',
	});
	const client = fleet.client(Members);
	await client.move({ id: 'Ada', street: 'The Strand' });
	assert.equal(await client.street(), 'The Strand');
	await client.forget({ id: 'Ada' });
	assert.equal(await client.street(), null);
});

test('a projection of personal fields must handle their erasure', () => {
	assert.throws(
		() => projection('careless', { ...homes, on: { people: { moved } } }),
		/must also handle 'forgotten'/,
	);
});

test('the error of a failing projection quotes no personal field', async () => {
	const failing = projection('failing', {
		...homes,
		on: { people: { moved: ({ street }) => assert.fail(`no ${street}`), forgotten: () => {} } },
	});
	const logged = Promise.withResolvers<LogRecord>();
	const host = { ...nodeHost(), logs: { write: logged.resolve, flush: async () => {} } };
	using directory = mkdtempDisposableSync(join(tmpdir(), 'erasure-'));
	await using fleet = await run(
		app('town', [{ ...people, uses: [projections], projections: [failing] }]),
		{
			dataDir: directory.path,
			logLevel: 'error',
			host,
		},
	);
	await fleet.client(People).move({ id: 'ada', street: 'Ockham Park' });
	assert.match(String((await logged.promise).fields.error), /no \[personal\]$/);
});

test('a slow stream does not hand out fields that were erased while it held their page', async () => {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'erasure-'));
	const clock = new ManualClock();
	let stream!: AsyncIterator<{ readonly data: unknown }>;
	const slow = service(
		contract('slow', { version: 1 }),
		{ needs: { people: People } },
		({ call }) => {
			stream = call.people.events({ from: 'start' })[Symbol.asyncIterator]();
			return {};
		},
	);
	await using fleet = await run(app('town', [people, slow]), {
		dataDir: directory.path,
		logLevel: 'error',
		host: { ...nodeHost(), clock },
	});
	for (const id of ['ada', 'bea', 'cyd'])
		await fleet.client(People).move({ id, street: 'Mill Lane' });
	await stream.next();
	await fleet.client(People).forget({ id: 'bea' });
	clock.advance(streamingLimits.personalPageTtlMs);
	assert.deepEqual((await stream.next()).value.data, { id: 'bea' });
	assert.deepEqual((await stream.next()).value.data, { id: 'cyd', street: 'Mill Lane' });
});

// No field of the board has the name, or the kind of name, of the value that it needs.
import { app, contract, type Reader, service } from 'flotilla';
import { z } from 'zod';

const Name = z.string().min(1).max(40);
const Found = z.object({ found: z.int() });
const errors = { unknown: z.object({}) };
const auth = 'user';

const Registry = contract('registry', {
	version: 1,
	queries: { hasWallet: { input: z.object({ owner: Name }), output: z.boolean() } },
	commands: { openWallet: { input: z.object({ owner: Name }), auth } },
});

const Board = contract('board', {
	version: 1,
	commands: {
		addLabel: { input: z.object({ title: Name }), auth },
		addTeam: { output: z.object({ handle: z.uuid() }), auth },
		addExpert: { output: z.object({ id: z.int() }), auth },
		checkIn: { auth },
		post: { input: z.object({ sponsor: Name }), errors, auth },
		classify: { input: z.object({ topics: z.array(Name).min(1).max(1) }), errors, auth },
		challenge: { input: z.object({ match: z.object({ rival: z.uuid() }) }), errors, auth },
		thank: { input: z.object({ hunter: Name }), errors, auth },
		consult: { input: z.object({ mentor: z.int().min(1) }), errors, auth },
		nominate: { input: z.object({ category: Name }), auth },
		review: { input: z.object({ wanted: Name }) },
		award: {},
	},
});

const migrationOf = (sql: string) => [{ name: '0001-tables', sql }];

const registry = service(
	Registry,
	{ migrations: migrationOf('create table wallets (owner text primary key)') },
	({ tx, read }) => ({
		queries: {
			hasWallet: ({ owner }) =>
				read(async (t) => {
					const row = await t.first(Found)`select 1 as found from wallets where owner = ${owner}`;
					return row !== undefined;
				}),
		},
		commands: {
			openWallet: ({ owner }) =>
				tx(async (t) => {
					await t.run`insert into wallets (owner) values (${owner}) on conflict do nothing`;
				}),
		},
	}),
);

const migrations = migrationOf(`
	create table labels (caption text primary key);
	create table teams (id text primary key);
	create table experts (id bigint primary key);
	create table visitors (who text primary key);`);

const findLabel = (t: Reader, caption: string | undefined) =>
	t.first(Found)`select 1 as found from labels where caption = ${caption}`;

const board = service(
	Board,
	{ needs: { registry: Registry, board: Board }, migrations },
	({ tx, read, call }) => ({
		commands: {
			addLabel: ({ title }) =>
				tx(async (t) => {
					await t.run`insert into labels values (${title}) on conflict do nothing`;
				}),
			addTeam: () =>
				tx(async (t) => {
					const handle = crypto.randomUUID();
					await t.run`insert into teams (id) values (${handle})`;
					return { handle };
				}),
			addExpert: () =>
				tx(
					(t) => t.one(z.object({ id: z.int() }))`
						insert into experts (id) select coalesce(max(id), 7000) + 1 from experts returning id`,
				),
			checkIn: (_, { principal }) =>
				tx(async (t) => {
					await t.run`insert into visitors (who) values (${principal.subject}) on conflict do nothing`;
				}),
			post: async ({ sponsor }, { errors }) => {
				if (!(await call.registry.hasWallet({ owner: sponsor }))) throw errors.unknown({});
			},
			classify: async ({ topics: [topic] }, { errors }) => {
				if (!(await read((t) => findLabel(t, topic)))) throw errors.unknown({});
			},
			challenge: ({ match: { rival } }, { errors }) =>
				tx(async (t) => {
					const { changes } = await t.run`update teams set id = id where id = ${rival}`;
					if (changes === 0) throw errors.unknown({});
				}),
			thank: ({ hunter }, { errors }) =>
				tx(async (t) => {
					const row = await t.first(Found)`select 1 as found from visitors where who = ${hunter}`;
					if (row === undefined) throw errors.unknown({});
				}),
			consult: ({ mentor }, { errors }) =>
				tx(async (t) => {
					const row = await t.first(Found)`select 1 as found from experts where id = ${mentor}`;
					if (row === undefined) throw errors.unknown({});
				}),
			nominate: ({ category }) =>
				tx(async (t) => void t.enqueue.board.review({ wanted: category })),
			review: ({ wanted }) =>
				tx(async (t) => {
					if (await findLabel(t, wanted)) t.enqueue.board.award();
				}),
			award: async () => {},
		},
	}),
);

export default app('bounties', [registry, board]);

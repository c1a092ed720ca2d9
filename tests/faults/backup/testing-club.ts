import { randomUUID } from 'node:crypto';
import { app, contract, type Migration, service } from 'flotilla';
import { counter, crdts } from 'flotilla/crdt';
import { projection } from 'flotilla/projections';
import { z } from 'zod';

const Member = z.object({ name: z.string() });
const Names = z.array(z.string());
const Count = z.object({ count: z.int() });

export const Members = contract('members', {
	version: 1,
	queries: { count: { output: Count }, visits: { output: z.int() } },
	commands: {
		join: { input: Member.extend({ delayMs: z.int() }), output: z.string() },
		trial: { input: Member.extend({ delayMs: z.int() }) },
		visit: { idempotent: true },
	},
	events: { joined: { data: Member, key: 'name' } },
});
export const Letters = contract('letters', {
	version: 1,
	queries: { list: { output: Names } },
	commands: { send: { input: Member } },
});

const tables = { name: '0001', sql: 'create table members (name text primary key);' };

const letters = service(
	Letters,
	{
		needs: { members: Members },
		migrations: [
			{
				name: '0001',
				sql: "create table letters (name text not null, id text primary key); insert into letters values ('first', '')",
			},
		],
	},
	({ tx, read }) => ({
		queries: {
			list: () =>
				read(async (t) =>
					(await t.all(Member)`select name from letters`).map(({ name }) => name).toSorted(),
				),
		},
		commands: {
			send: ({ name }) =>
				tx(async (t) => void (await t.run`insert into letters values (${name}, ${randomUUID()})`)),
		},
		on: {
			members: {
				joined: ({ name }, { t }) =>
					t.run`insert into letters values (${`${name} event`}, ${randomUUID()})`,
			},
		},
	}),
);

/** Each member gets three letters: by an event, by a delayed job, and by a saga that sleeps. */
export function club({
	later = [],
	version = 1,
}: {
	readonly later?: readonly Migration[];
	readonly version?: number;
} = {}) {
	const joins = projection('joins', {
		version,
		tables: { names: { columns: 'name text primary key' } },
		from: { members: Members },
		on: {
			members: {
				joined: ({ name }, { t, tables }) => t.run`insert into ${tables.names} values (${name})`,
			},
		},
	});
	const options = {
		needs: { letters: Letters },
		migrations: [tables, ...later],
		projections: [joins],
		uses: [crdts],
	} as const;
	const members = service(Members, options, ({ tx, read, saga, call, crdt }) => {
		const visits = crdt('visits', counter);
		return {
			queries: {
				count: () =>
					read((t) => t.one(Count)`select count(*) as count from ${joins.tables.names}`, {
						after: 'members:latest',
					}),
				visits: () => visits.get(),
			},
			commands: {
				visit: () => visits.add(1),
				join: ({ name, delayMs }, { id }) =>
					tx(async (t) => {
						await t.run`insert into members (name) values (${name})`;
						t.emit.joined({ name });
						t.enqueue.letters.send({ name: `${name} job` }, { delayMs });
						await t.startSaga.trial({ name, delayMs });
						return id;
					}),
				trial: ({ name, delayMs }) =>
					saga(async (s) => {
						await s.sleep('trial', delayMs);
						await s.step('remind', () => call.letters.send({ name: `${name} saga` }));
					}),
			},
		};
	});
	return app('club', [members, letters]);
}

export default club();

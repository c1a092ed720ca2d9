// A correct app whose projection counts its leases. Tests plant a bug by replacing a piece of this file.
import { app, service } from 'flotilla';
import { projection } from 'flotilla/projections';
import { z } from 'zod';
import { Id, Leases } from './contracts.ts';

const RUNNING = 'running';
const Count = z.object({ count: z.int() });

const usage = projection('usage', {
	version: 1,
	tables: { totals: { columns: 'id text primary key, count bigint not null' } },
	from: { leases: Leases },
	on: {
		leases: {
			started: (_, { t, tables }) => t.run`
				insert into ${tables.totals} as total values ('all', 1)
				on conflict (id) do update set count = total.count + 1`,
			ended: (_, { t, tables }) =>
				t.run`update ${tables.totals} set count = count - 1 where id = 'all'`,
		},
	},
});

const sql = 'create table leases (id text primary key, label text, state text, term bigint)';

const options = {
	migrations: [{ name: '0001', sql }],
	projections: [usage],
};

const leases = service(Leases, options, ({ tx }) => ({
	commands: {
		start: async ({ id, label }, { errors }) => {
			await tx(async (t) => {
				const { count } = await t.one(Count)`select count(*) as count from leases`;
				if (count >= 100) throw errors.full({ id });
				await t.run`insert into leases (id, label, state, term) values (${id}, ${label}, ${RUNNING}, 1)`;
				t.emit.started({ id });
			});
		},
		terminate: ({ id }) =>
			tx(async (t) => {
				const ended = await t.first(Id)`
					update leases set state = 'ended' where id = ${id} and state = 'running' returning id`;
				if (ended !== undefined) t.emit.ended({ id });
			}),
	},
}));

export default app('leasing', [leases]);

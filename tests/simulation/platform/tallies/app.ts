import { type App, app, service } from 'flotilla';
import { Count, Mirror, Tallies } from './contracts.ts';

const table = 'create table counts (key text primary key, count bigint not null);';

const tallies = service(Tallies, { migrations: [{ name: '0001', sql: table }] }, ({ tx }) => ({
	commands: {
		add: ({ key, isRejected }, { errors }) =>
			tx(async (t) => {
				const before = await t.first(Count)`select key, count from counts where key = ${key}`;
				const count = (before?.count ?? 0) + 1;
				await t.run`
					insert into counts (key, count) values (${key}, ${count})
					on conflict (key) do update set count = excluded.count`;
				t.emit.added({ key, count });
				if (isRejected) throw errors.rejected({ key, count });
				return { key, count };
			}),
		addNew: ({ keys }) =>
			tx(async (t) => {
				for (const key of keys) {
					await t.run`insert into counts (key, count) values (${key}, 1)`;
					t.emit.added({ key, count: 1 });
				}
			}),
	},
}));

const migrations = [
	{ name: '0001', sql: `${table} create table overtaken (key text, count bigint);` },
];

const mirror = service(Mirror, { needs: { tallies: Tallies }, migrations }, () => ({
	on: {
		tallies: {
			added: {
				// The delay parks the key at its first failure.
				retry: { initialDelayMs: 1_000, maxDelayMs: 1_000 },
				async handler({ key, count }, { t, emittedAtMs }) {
					if (count % 5 === 0 && Math.abs(Date.now() - emittedAtMs) < 500)
						throw new Error('not yet');
					const before = await t.first(Count)`select key, count from counts where key = ${key}`;
					if (count !== (before?.count ?? 0) + 1)
						await t.run`insert into overtaken values (${key}, ${count})`;
					await t.run`
						insert into counts (key, count) values (${key}, ${count})
						on conflict (key) do update set count = excluded.count`;
				},
			},
		},
	},
}));

const counting: App = app('counting', [tallies, mirror]);
export default counting;

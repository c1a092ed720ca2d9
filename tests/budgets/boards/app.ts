import { type App, app, service } from 'flotilla';
import { projection } from 'flotilla/projections';
import { Boards, Count, Reports } from './contracts.ts';

const marked = projection('marked', {
	version: 1,
	tables: { keys: { columns: 'id text primary key' } },
	from: { boards: Boards },
	on: {
		boards: {
			marked: ({ id }, { t, tables }) =>
				t.run`insert into ${tables.keys} (id) values (${id}) on conflict do nothing`,
		},
	},
});

const migrations = [
	{ name: '0001', sql: 'create table marks (id text primary key, count bigint not null)' },
];
const boards = service(Boards, { migrations }, ({ tx, live }) => ({
	queries: {
		watch: ({ id }) =>
			live(
				id,
				(t) => t.one(Count)`select coalesce(max(count), 0) as count from marks where id = ${id}`,
			),
	},
	commands: {
		ping: () => {},
		mark: ({ id, keys }) =>
			tx(async (t) => {
				await t.run`
					insert into marks (id, count) values (${id}, 1)
					on conflict (id) do update set count = marks.count + 1`;
				for (const key of keys) t.emit.marked({ id: key });
			}),
	},
}));

const options = { needs: { boards: Boards }, migrations: [], projections: [marked] };
const reports = service(Reports, options, ({ live }) => ({
	queries: {
		watch: ({ id }) =>
			live(
				id,
				(t) => t.one(Count)`select count(*) as count from ${marked.tables.keys} where id = ${id}`,
			),
	},
}));

const office: App = app('office', [boards, reports]);
export default office;

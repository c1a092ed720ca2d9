// Each order leaves a trace in every feature that keeps something in memory. No table rejects a duplicate, so it shows.
import { app, service } from 'flotilla';
import { aggregate } from 'flotilla/event-sourcing';
import { projection } from 'flotilla/projections';
import { z } from 'zod';
import { Audit, Orders } from './contracts.ts';

const Id = z.object({ id: z.string() });
const idsOf = (rows: readonly z.infer<typeof Id>[]) => rows.map(({ id }) => id).sort();

const sleep = (delayMs: number) => new Promise<void>((resolve) => setTimeout(resolve, delayMs));

const Book = aggregate('book', {
	state: z.object({ ids: z.array(z.string()) }),
	initial: { ids: [] },
	events: { counted: Id },
	evolve: { counted: ({ ids }, { id }) => ({ ids: [...ids, id] }) },
});

const listed = projection('listed', {
	version: 1,
	tables: { ids: { columns: 'id text not null' } },
	from: { orders: Orders },
	on: {
		orders: { placed: ({ id }, { t, tables }) => t.run`insert into ${tables.ids} values (${id})` },
	},
});

const migrations = [
	{
		name: '0001',
		sql: 'create table ids (id text not null); create table steps (id text not null)',
	},
];

const orders = service(
	Orders,
	{ needs: { orders: Orders }, migrations, aggregates: [Book], projections: [listed] },
	({ tx, read, saga }) => ({
		commands: {
			place: (order) =>
				tx(async (t) => {
					const { id } = order;
					await t.run`insert into ids values (${id})`;
					await Book.change(t, 'all', () => [{ counted: { id } }]);
					await t.startSaga.ship(order);
					t.enqueue.orders.pack(order);
					t.emit.placed(order);
					return { token: t.token() };
				}),
			pack: async ({ id }) => {
				await sleep(100);
				await tx(async (t) => void (await t.run`insert into steps values (${`${id} packed`})`));
				await sleep(400);
			},
			ship: ({ id }) =>
				saga(async (s) => {
					for (const step of ['loaded', 'shipped']) {
						await s.step(`before ${step}`, () => sleep(300));
						await s.tx(step, async (t) => {
							await t.run`insert into steps values (${`${id} ${step}`})`;
						});
					}
				}),
		},
		queries: {
			state: () =>
				read(async (t) => ({
					placed: idsOf(await t.all(Id)`select id from ids`),
					steps: idsOf(await t.all(Id)`select id from steps`),
					projected: idsOf(await t.all(Id)`select id from ${listed.tables.ids}`),
					counted: (await Book.at(t, 'all', undefined)).state.ids.toSorted(),
				})),
		},
	}),
);

const audit = service(
	Audit,
	{ needs: { orders: Orders }, migrations, projections: [listed] },
	({ call, read }) => ({
		on: { orders: { placed: ({ id }, { t }) => t.run`insert into ids values (${id})` } },
		queries: {
			delivered: async () => idsOf(await read((t) => t.all(Id)`select id from ids`)),
			projected: async ({ after }) =>
				idsOf(await read((t) => t.all(Id)`select id from ${listed.tables.ids}`, { after })),
			follow: ({ after }) =>
				call.orders.events({ from: after === undefined ? 'start' : { token: after } }),
		},
	}),
);

export default app('rewinds', [orders, audit]);

// The app whose data each release freezes. A later version may change its spelling, but nothing that is stored.
import { type App, app, contract, service } from 'flotilla';
import { counter, crdts } from 'flotilla/crdt';
import { aggregate } from 'flotilla/event-sourcing';
import { projection } from 'flotilla/projections';
import { z } from 'zod';

/** Longer than the rest of the run that freezes the data. */
const BAKING_MS = 10_000;

const Cake = z.object({ cake: z.string() });
const Mail = z.object({ text: z.string() });
const Ordered = z.object({ cakes: z.array(z.string()), pieces: z.int(), likes: z.int() });

export const Orders = contract('orders', {
	version: 1,
	queries: { ordered: { input: Cake, output: Ordered } },
	commands: {
		place: { input: Cake, output: z.int() },
		bake: { input: Cake },
		like: { idempotent: true },
	},
	events: { placed: { data: Cake, key: 'cake' } },
});

export const Mails = contract('mails', {
	version: 1,
	queries: { list: { output: z.array(z.string()) } },
	commands: { send: { input: Mail } },
});

const Pieces = aggregate('pieces', {
	state: z.int(),
	initial: 0,
	events: { placed: Orders.definition.events.placed },
	evolve: { placed: (pieces) => pieces + 1 },
});

const menu = projection('menu', {
	version: 1,
	tables: { cakes: { columns: 'cake text not null' } },
	from: { orders: Orders },
	on: {
		orders: {
			placed: ({ cake }, { t, tables }) => t.run`insert into ${tables.cakes} values (${cake})`,
		},
	},
});

const parts = {
	needs: { mails: Mails },
	migrations: [],
	aggregates: [Pieces],
	projections: [menu],
	uses: [crdts],
};

const orders = service(Orders, parts, ({ tx, read, saga, call, crdt }) => {
	const likes = crdt('likes', counter);
	return {
		queries: {
			ordered: ({ cake }) =>
				read(
					async (t) => {
						const rows = await t.all(Cake)`select cake from ${menu.tables.cakes} order by cake`;
						const { state: pieces } = await Pieces.at(t, cake);
						return { cakes: rows.map((row) => row.cake), pieces, likes: likes.get() };
					},
					{ after: 'orders:latest' },
				),
		},
		commands: {
			place: ({ cake }) =>
				tx(async (t) => {
					const { state } = await Pieces.change(t, cake, () => [{ placed: { cake } }]);
					if (state > 1) return state;
					t.enqueue.mails.send({ text: `${cake}: invoice` }, { delayMs: BAKING_MS });
					await t.startSaga.bake({ cake }, { id: cake });
					return state;
				}),
			bake: ({ cake }) =>
				saga(async (s) => {
					await s.step('begin', () => call.mails.send({ text: `${cake}: in the oven` }));
					await s.sleep('oven', BAKING_MS);
					await s.step('notify', () => call.mails.send({ text: `${cake}: ready` }));
				}),
			like: () => likes.add(1),
		},
	};
});

/** @param options.rejects The cake whose event the mails cannot handle, so that it waits in the log. */
export function bakery({ rejects }: { readonly rejects?: string } = {}): App {
	// The table has no key, so a mail that is sent twice would show.
	const migrations = [{ name: '0001', sql: 'create table mails (text text not null)' }];
	const mails = service(Mails, { needs: { orders: Orders }, migrations }, ({ tx, read }) => ({
		queries: {
			list: async () => {
				const rows = await read((t) => t.all(Mail)`select text from mails order by text`);
				return rows.map(({ text }) => text);
			},
		},
		commands: {
			send: ({ text }) => tx(async (t) => void (await t.run`insert into mails values (${text})`)),
		},
		on: {
			orders: {
				placed: async ({ cake }, { t }) => {
					if (cake === rejects) throw new Error(`no template for ${cake}`);
					await t.run`insert into mails values (${`${cake}: confirmed`})`;
				},
			},
		},
	}));
	return app('bakery', [orders, mails]);
}

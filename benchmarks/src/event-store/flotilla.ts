import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { app, contract, type Environment, type Sql, service, sql } from 'flotilla';
import { adminClient, connectAdmin, ProjectionsAdmin } from 'flotilla/admin';
import { aggregate } from 'flotilla/event-sourcing';
import { projection } from 'flotilla/projections';
import { z } from 'zod';
import { runWithScratch, timeoutMs } from '../load/run-with-scratch.ts';
import type { EventStore, StoreOptions } from './event-store.ts';

const Line = z.object({ orderId: z.string(), n: z.int(), sku: z.string(), note: z.string() });
const Count = z.object({ count: z.int() });

const Orders = contract('orders', {
	version: 1,
	commands: {
		add: { input: z.object({ lines: z.array(Line) }) },
		inside: { idempotent: true, timeoutMs: 3_600_000 },
	},
	events: { added: { data: Line, key: 'orderId' } },
});

export const Order = aggregate('order', {
	state: Count,
	initial: { count: 0 },
	events: { added: Line },
	evolve: { added: ({ count }) => ({ count: count + 1 }) },
});

type Own = Environment<typeof Orders, Record<never, never>>;

export interface FlotillaStore extends EventStore {
	/** Runs `work` as a command of the service. */
	inside<T>(work: (environment: Own) => Promise<T>): Promise<T>;
}

const sales = projection('sales', {
	version: 1,
	tables: { sold: { columns: 'sku text primary key, units bigint not null' } },
	from: { orders: Orders },
	on: {
		orders: {
			added: ({ sku }, { t, tables }) => t.run`
				insert into ${tables.sold} as s values (${sku}, 1) on conflict (sku) do update set units = s.units + 1`,
		},
	},
});

export async function open({ use, ...scratch }: StoreOptions): Promise<FlotillaStore> {
	const works: ((environment: Own) => Promise<void>)[] = [];
	const options = {
		migrations: [],
		aggregates: [Order],
		...(use === 'projections' && { projections: [sales] }),
	};
	const orders = service(Orders, options, (environment) => ({
		commands: {
			add: ({ lines }) =>
				environment.tx(async (t) => {
					await Order.change(t, lines[0]?.orderId ?? '', () => lines.map((added) => ({ added })));
				}),
			inside: () => works.shift()?.(environment),
		},
	}));
	const fleet = await runWithScratch(app('store', [orders]), scratch);
	const client = fleet.client(Orders);
	const closing = new AbortController();
	const inside: FlotillaStore['inside'] = (work) =>
		new Promise((resolve, reject) => {
			works.push((environment) => work(environment).then(resolve, reject));
			client.inside(undefined, { signal: closing.signal }).catch(reject);
		});
	const count = async (query: Sql, after?: string): Promise<number> =>
		(await inside(({ read }) => read((t) => t.one(Count)`${query}`, { after }))).count;
	return {
		inside,
		append: (lines) => client.add({ lines: [...lines] }, { timeoutMs }),
		count: () => count(sql`select count(*) as count from flotilla_log`),
		follow: (handle) =>
			inside(async ({ events }) => {
				for await (const { data } of events({ from: 'start' })) if (handle(data)) return;
			}).catch((error) => {
				if (!closing.signal.aborted) throw error;
			}),
		rebuild: async () => {
			await askForRebuild(scratch.directory);
			// The route for the progress also reads the log, which would slow the build down.
			while (
				(await count(sql`select count(*) as count from flotilla_views where state = 'building'`)) >
				0
			)
				await setTimeout(5);
			return count(
				sql`select cast(sum(units) as bigint) as count from ${sales.tables.sold}`,
				'orders:latest',
			);
		},
		close: () => {
			closing.abort();
			return fleet.close();
		},
	};
}

/** Does the same as `flotilla events rebuild sales`. */
async function askForRebuild(directory: string): Promise<void> {
	const { url, token } = JSON.parse(await readFile(join(directory, 'operations.json'), 'utf8'));
	const projections = adminClient(ProjectionsAdmin, connectAdmin({ url, token }));
	const { items } = await projections.rebuild({ projection: 'sales' }, { service: Orders.name });
	if (items.length === 0) throw new Error('No rebuild has begun.');
}

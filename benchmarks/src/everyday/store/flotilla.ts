import assert from 'node:assert/strict';
import { bindDrizzle } from '@flotilla/orm/drizzle';
import { postgres } from '@flotilla/postgres';
import { serve as serveApp } from '@flotilla/server';
import { eq, gt } from 'drizzle-orm';
import { app, json, type Reader, service } from 'flotilla';
import type { MeasuredServer } from '../../load/measured-server.ts';
import { processDirectory } from '../../load/scratch.ts';
import { Store } from './contract.ts';
import {
	Article,
	Count,
	EXPORT_PAGE,
	Item,
	items,
	type Paging,
	type Sale,
	Shipment,
	tablesSql,
} from './model.ts';

const db = bindDrizzle({ schema: { items } });
const Price = Item.pick({ priceMinor: true });

const find = (t: Reader, id: number) => t.one(Item)`select * from items where id = ${id}`;
const page = (t: Reader, { after, limit }: Paging) =>
	t.all(Item)`select * from items where id > ${after} order by id limit ${limit}`;

const options = {
	migrations: [{ name: '0001-store', sql: tablesSql }],
	database: { dialect: 'postgres' } as const,
};

const store = service(Store, options, ({ read, tx, live }) => ({
	queries: {
		get: ({ id }) => read((t) => find(t, id)),
		list: async (paging) => ({ items: await read((t) => page(t, paging)) }),
		drizzleGet: async ({ id }) => {
			const [item] = await read((t) => db(t).select().from(items).where(eq(items.id, id)));
			return item ?? assert.fail(`there is no item ${id}`);
		},
		drizzleList: async ({ after, limit }) => ({
			items: await read((t) =>
				db(t).select().from(items).where(gt(items.id, after)).orderBy(items.id).limit(limit),
			),
		}),
		details: ({ id }) =>
			read(async (t) => ({
				item: await find(t, id),
				...(await t.one(Count)`select count(*) as count from sales where id = ${String(id)}`),
			})),
		shipments: async ({ after, limit }) => ({
			items: await read(
				(t) =>
					t.all(Shipment)`select * from shipments where id > ${after} order by id limit ${limit}`,
			),
		}),
		articles: async ({ after, limit }) => ({
			items: await read(
				(t) =>
					t.all(Article)`select * from articles where id > ${after} order by id limit ${limit}`,
			),
		}),
		export: async function* () {
			for (let after = 0; ;) {
				const rows = await read((t) => page(t, { after, limit: EXPORT_PAGE }));
				yield* rows;
				const last = rows[EXPORT_PAGE - 1];
				if (last === undefined) return;
				after = last.id;
			}
		},
		watch: ({ id }) => live(String(id), (t) => find(t, id)),
	},
	commands: {
		sell: ({ id, itemId, quantity }) =>
			tx(async (t) => {
				const { priceMinor } = await t.one(
					Price,
				)`select price_minor from items where id = ${itemId}`;
				const totalMinor = quantity * priceMinor;
				await t.run`insert into sales values (${id}, ${itemId}, ${quantity}, ${totalMinor})`;
				await t.run`update items set stock = stock - ${quantity} where id = ${itemId}`;
				return { id, itemId, quantity, totalMinor };
			}),
		insertEach: ({ sales }) =>
			tx(async (t) => {
				for (const { id, itemId, quantity, totalMinor } of sales) {
					await t.run`insert into sales values (${id}, ${itemId}, ${quantity}, ${totalMinor})`;
				}
				return { count: sales.length };
			}),
		insertAll: ({ sales }) =>
			tx(async (t) => {
				const all = <Key extends keyof Sale>(key: Key) => sales.map((sale) => sale[key]);
				await t.run`
					insert into sales select * from unnest(
						${all('id')}::text[], ${all('itemId')}::int[], ${all('quantity')}::int[], ${all('totalMinor')}::bigint[])`;
				return { count: sales.length };
			}),
		publish: ({ id, title, content }) =>
			tx(
				(t) =>
					t.one(
						Article,
					)`insert into articles values (${id}, ${title}, ${json(content)}) returning *`,
			),
		upload: (upload) =>
			tx(async (t) => {
				await t.run`update items set active = true where id = 1`;
				return { count: upload.items.length };
			}),
		take: ({ id }) =>
			tx(async (t) => {
				await t.run`update items set stock = stock - 1 where id = ${id}`;
				t.emit.taken({ id: String(id) });
				return { id };
			}),
	},
}));

/** @param option The JSON of `StoreOptions`. */
export async function serve(option: string): Promise<MeasuredServer> {
	const { fleet, gateway } = await serveApp({
		app: app('everyday', [store]),
		dataDir: processDirectory(),
		databases: postgres({ url: JSON.parse(option).url, layout: 'schema' }),
		logLevel: 'error',
		port: 0,
		limits: { jsonEntries: 100_000, streams: 5_000, connectionsPerAddress: 5_000 },
	});
	await fleet.ready();
	assert.ok(gateway);
	return { port: gateway.address.port };
}

import type { shopOf } from '@examples/plain-shop';
import { euros, type Line, Orders, Products } from '@examples/plain-shop/contracts';
import { bindDrizzle, type Handle } from '@flotilla/orm/drizzle';
import { and, eq, gt, inArray, like, sql } from 'drizzle-orm';
import { bigint, pgTable, text } from 'drizzle-orm/pg-core';
import { type Migration, type Service, service } from 'flotilla';
import type { z } from 'zod';
import { timestamps, timestampsSql, updateTriggers } from './timestamps.ts';

export type Item = Parameters<typeof shopOf>[0][number];

const amount = (name: string) => bigint(name, { mode: 'number' }).notNull();
const table = pgTable('products', {
	sku: text().primaryKey(),
	name: text().notNull(),
	searchText: text('search_text').notNull(),
	priceMinor: amount('price_minor'),
	...timestamps,
});
const stock = pgTable('stock', {
	sku: text()
		.primaryKey()
		.references(() => table.sku),
	onHand: amount('on_hand'),
	reserved: amount('reserved'),
	version: amount('version'),
	...timestamps,
});
const reservations = pgTable('reservations', {
	orderId: text('order_id').notNull(),
	sku: text()
		.notNull()
		.references(() => stock.sku),
	quantity: amount('quantity'),
	...timestamps,
});

const tables = {
	name: '0001-products',
	sql: `
		create table products (
			sku text primary key,
			name text not null,
			search_text text not null,
			price_minor bigint not null check (price_minor > 0),
			${timestampsSql}
		);
		create table stock (
			sku text primary key references products (sku),
			on_hand bigint not null,
			reserved bigint not null,
			version bigint not null,
			${timestampsSql},
			check (reserved >= 0 and reserved <= on_hand)
		);
		create table reservations (
			order_id text not null,
			sku text not null references stock (sku),
			quantity bigint not null check (quantity > 0),
			${timestampsSql},
			primary key (order_id, sku)
		);
		${updateTriggers('products', 'stock', 'reservations')}`,
};

function seed(items: readonly Item[]): Migration {
	const quoted = (value: string) => `'${value.replaceAll("'", "''")}'`;
	const inserts = items.map(({ sku, name, category, priceMinor, onHand }) => {
		const texts = [sku, name, `${name} ${category} ${sku}`.toLowerCase()].map(quoted);
		return `insert into products values (${texts.join(', ')}, ${priceMinor});
			insert into stock values (${quoted(sku)}, ${onHand}, 0, 1);`;
	});
	return { name: '0002-catalogue', sql: inserts.join('\n') };
}

const db = bindDrizzle();
const available = sql`${stock.onHand} - ${stock.reserved}`.mapWith(Number);
const price = { sku: table.sku, priceMinor: table.priceMinor };
const counts = {
	sku: stock.sku,
	onHand: stock.onHand,
	reserved: stock.reserved,
	version: stock.version,
};

const selectProducts = (t: Handle) =>
	db(t)
		.select({ ...price, name: table.name, available })
		.from(table)
		.innerJoin(stock, eq(stock.sku, table.sku));
const selectStock = (t: Handle, sku: string) =>
	db(t).select(counts).from(stock).where(eq(stock.sku, sku));
const toProduct = <Row extends { priceMinor: number }>({ priceMinor, ...row }: Row) => ({
	...row,
	price: euros(priceMinor),
});

export function products(items: readonly Item[]): Service {
	const options = {
		needs: { orders: Orders },
		migrations: [tables, seed(items)],
		database: { dialect: 'postgres', schema: 'products' } as const,
	};
	return service(Products, options, ({ read, tx }) => ({
		queries: {
			search: async ({ query = '', limit, cursor = '' }, { errors }) => {
				const after = Buffer.from(cursor, 'base64url').toString();
				if (!/^[\w-]*$/.test(after)) throw errors.invalidCursor({ cursor });
				const matches = (query.toLowerCase().match(/\S+/g) ?? []).map((word) =>
					like(table.searchText, `%${word.replaceAll(/[\\%_]/g, '\\$&')}%`),
				);
				const rows = await read((t) =>
					selectProducts(t)
						.where(and(gt(table.sku, after), ...matches))
						.orderBy(table.sku)
						.limit(limit + 1),
				);
				const last = rows.length > limit ? rows[limit - 1] : undefined;
				const nextCursor = last && Buffer.from(last.sku).toString('base64url');
				return { items: rows.slice(0, limit).map(toProduct), nextCursor };
			},
			get: async ({ sku }, { errors }) => {
				const [row] = await read((t) => selectProducts(t).where(eq(table.sku, sku)));
				if (row === undefined) throw errors.notFound({ sku });
				return toProduct(row);
			},
			stock: async ({ sku }, { errors }) => {
				const [row] = await read((t) => selectStock(t, sku));
				if (row === undefined) throw errors.notFound({ sku });
				return row;
			},
			quote: async ({ lines }, { errors }) => {
				const skus = lines.map(({ sku }) => sku);
				const rows = await read((t) =>
					db(t).select(price).from(table).where(inArray(table.sku, skus)),
				);
				const prices = new Map(rows.map(({ sku, priceMinor }) => [sku, priceMinor]));
				const unknown = skus.filter((sku) => !prices.has(sku));
				if (unknown.length > 0) throw errors.unknownProduct({ skus: unknown });
				return {
					lines: lines.map((line) => ({ ...line, price: euros(prices.get(line.sku) ?? 0) })),
				};
			},
		},
		commands: {
			adjustStock: ({ sku, onHand, version }, { errors }) =>
				tx(async (t) => {
					const [row] = await selectStock(t, sku);
					if (row === undefined) throw errors.notFound({ sku });
					if (row.version !== version) throw errors.stale(row);
					if (onHand < row.reserved) throw errors.belowReserved(row);
					const change = { onHand, version: version + 1 };
					await db(t).update(stock).set(change).where(eq(stock.sku, sku));
					return { ...row, ...change };
				}),
		},
		on: {
			orders: {
				placed: async ({ lines, ...bill }, { t }) => {
					if (await reserve(t, bill.orderId, lines)) t.emit.stockReserved(bill);
					else t.emit.stockRejected({ orderId: bill.orderId });
				},
				rejected: ({ orderId }, { t }) => release(t, orderId),
				cancelled: ({ orderId }, { t }) => release(t, orderId),
			},
		},
	}));
}

type Lines = readonly z.infer<typeof Line>[];

/** Reserves every line or none. Transactions are serializable, so the check still holds at the commit. */
async function reserve(t: Handle, orderId: string, lines: Lines): Promise<boolean> {
	const skus = lines.map(({ sku }) => sku);
	const found = await db(t)
		.select({ sku: stock.sku, available })
		.from(stock)
		.where(inArray(stock.sku, skus));
	const left = new Map(found.map((row) => [row.sku, row.available]));
	if (lines.some(({ sku, quantity }) => quantity > (left.get(sku) ?? 0))) return false;
	await db(t)
		.insert(reservations)
		.values(lines.map((line) => ({ orderId, ...line })));
	await changeReserved(t, lines, 1);
	return true;
}

async function release(t: Handle, orderId: string): Promise<void> {
	const lines = await db(t)
		.delete(reservations)
		.where(eq(reservations.orderId, orderId))
		.returning();
	await changeReserved(t, lines, -1);
}

async function changeReserved(t: Handle, lines: Lines, sign: 1 | -1): Promise<void> {
	// Every transaction locks its rows in the same order, which prevents deadlocks.
	for (const { sku, quantity } of lines.toSorted((a, b) => (a.sku < b.sku ? -1 : 1))) {
		const reserved = sql`${stock.reserved} + ${sign * quantity}`;
		await db(t)
			.update(stock)
			.set({ reserved, version: sql`${stock.version} + 1` })
			.where(eq(stock.sku, sku));
	}
}

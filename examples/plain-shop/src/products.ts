import {
	list,
	type Migration,
	type Service,
	service,
	sql,
	versionedRows,
	type Writer,
} from 'flotilla';
import { z } from 'zod';
import type { Item } from './catalogue.ts';
import { euros, Line, Orders, Products, Stock } from './contracts.ts';

const tables = {
	name: '0001-products',
	sql: `
		create table products (
			sku text primary key,
			name text not null,
			search_text text not null,
			price_minor bigint not null check (price_minor > 0)
		);
		create table stock (
			sku text primary key references products (sku),
			on_hand bigint not null,
			reserved bigint not null,
			version bigint not null,
			check (reserved >= 0 and reserved <= on_hand)
		);
		create table reservations (
			order_id text not null,
			sku text not null references stock (sku),
			quantity bigint not null check (quantity > 0),
			primary key (order_id, sku)
		);`,
};

function seed(items: readonly Item[]): Migration {
	const quoted = (text: string) => `'${text.replaceAll("'", "''")}'`;
	const inserts = items.map(({ sku, name, category, priceMinor, onHand }) => {
		const texts = [sku, name, `${name} ${category} ${sku}`.toLowerCase()].map(quoted);
		return `insert into products values (${texts.join(', ')}, ${priceMinor});
			insert into stock values (${quoted(sku)}, ${onHand}, 0, 1);`;
	});
	return { name: '0002-catalogue', sql: inserts.join('\n') };
}

const Price = z.object({ sku: z.string(), priceMinor: z.int() });
const Row = Price.extend({ name: z.string(), available: z.int() });
const toProduct = ({ priceMinor, ...row }: z.infer<typeof Row>) => ({
	...row,
	price: euros(priceMinor),
});
const selectProducts = sql`
	select sku, name, price_minor, on_hand - reserved as available
	from products join stock using (sku)`;
const stocks = versionedRows('stock', { row: Stock, key: 'sku' });

export function products(items: readonly Item[]): Service {
	const options = { needs: { orders: Orders }, migrations: [tables, seed(items)] };
	return service(Products, options, ({ read, tx }) => ({
		queries: {
			search: async ({ query = '', limit, cursor = '' }, { errors }) => {
				const after = Buffer.from(cursor, 'base64url').toString();
				if (!/^[\w-]*$/.test(after)) throw errors.invalidCursor({ cursor });
				let where = sql`sku > ${after}`;
				for (const word of query.toLowerCase().match(/\S+/g) ?? []) {
					const pattern = `%${word.replaceAll(/[!%_]/g, '!$&')}%`;
					where = sql`${where} and search_text like ${pattern} escape '!'`;
				}
				const rows = await read(
					(t) => t.all(Row)`${selectProducts} where ${where} order by sku limit ${limit + 1}`,
				);
				const last = rows.length > limit ? rows[limit - 1] : undefined;
				const nextCursor = last && Buffer.from(last.sku).toString('base64url');
				return { items: rows.slice(0, limit).map(toProduct), nextCursor };
			},
			get: async ({ sku }, { errors }) => {
				const row = await read((t) => t.first(Row)`${selectProducts} where sku = ${sku}`);
				if (row === undefined) throw errors.notFound({ sku });
				return toProduct(row);
			},
			stock: async ({ sku }, { errors }) => {
				const stock = await read((t) => stocks.find(t, sku));
				if (stock === undefined) throw errors.notFound({ sku });
				return stock;
			},
			quote: async ({ lines }, { errors }) => {
				const skus = lines.map(({ sku }) => sku);
				const rows = await read(
					(t) => t.all(Price)`select sku, price_minor from products where sku in (${list(skus)})`,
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
					const adjust = (stock: z.infer<typeof Stock>) => {
						if (onHand < stock.reserved) throw errors.belowReserved(stock);
						return { onHand };
					};
					const change = await stocks.change(t, sku, adjust, { expect: version });
					if (change.outcome === 'missing') throw errors.notFound({ sku });
					if (change.outcome === 'stale') throw errors.stale(change.row);
					return change.row;
				}),
		},
		// The events of one order arrive in order, and each takes effect exactly once.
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

/** Reserves every line or none. Transactions are serializable, so the check still holds at the commit. */
async function reserve(
	t: Writer,
	orderId: string,
	lines: z.infer<typeof Line>[],
): Promise<boolean> {
	const skus = lines.map(({ sku }) => sku);
	const found = await t.all(Stock)`select * from stock where sku in (${list(skus)})`;
	const available = new Map(found.map(({ sku, onHand, reserved }) => [sku, onHand - reserved]));
	if (lines.some(({ sku, quantity }) => quantity > (available.get(sku) ?? 0))) return false;
	// Every transaction locks its rows in the same order, which prevents deadlocks.
	for (const { sku, quantity } of lines.toSorted((a, b) => (a.sku < b.sku ? -1 : 1))) {
		await t.run`insert into reservations values (${orderId}, ${sku}, ${quantity})`;
		await changeReserved(t, sku, quantity);
	}
	return true;
}

async function release(t: Writer, orderId: string): Promise<void> {
	const lines = await t.all(Line)`
		select sku, quantity from reservations where order_id = ${orderId} order by sku`;
	for (const { sku, quantity } of lines) await changeReserved(t, sku, -quantity);
	await t.run`delete from reservations where order_id = ${orderId}`;
}

function changeReserved(t: Writer, sku: string, by: number): Promise<unknown> {
	return t.run`update stock set reserved = reserved + ${by}, version = version + 1 where sku = ${sku}`;
}

import { readFileSync } from 'node:fs';
import type { Database, Statements } from '../peer-databases/database.ts';
import { openDatabase, places } from './database.ts';
import {
	decodeCursor,
	type Emit,
	type Events,
	encodeCursor,
	euros,
	type Line,
	type Page,
	type Price,
	type Product,
	type Stock,
} from './model.ts';
import { Rejection } from './rejection.ts';

const MIGRATIONS = [
	`create table products (
		sku text primary key,
		name text not null,
		search_text text not null,
		price_minor bigint not null check (price_minor > 0)
	)`,
	`create table stock (
		sku text primary key references products (sku),
		on_hand bigint not null,
		reserved bigint not null,
		version bigint not null,
		check (reserved >= 0 and reserved <= on_hand)
	)`,
	`create table reservations (
		order_id text not null,
		sku text not null references stock (sku),
		quantity bigint not null check (quantity > 0),
		primary key (order_id, sku)
	)`,
];

/** A line of the file with the initial catalogue. */
interface CatalogueItem {
	readonly sku: string;
	readonly name: string;
	readonly category: string;
	readonly priceMinor: number;
	readonly onHand: number;
}

interface ProductRow {
	readonly sku: string;
	readonly name: string;
	readonly price_minor: number;
	readonly available: number;
}

const SELECT_PRODUCTS = `
	select products.sku, name, price_minor, on_hand - reserved as available
	from products join stock on stock.sku = products.sku`;
const STOCK = 'sku, on_hand as "onHand", reserved, version';

export class Products {
	readonly #db: Database;
	readonly #emit: Emit;

	private constructor(db: Database, emit: Emit) {
		this.#db = db;
		this.#emit = emit;
	}

	static async open(emit: Emit): Promise<Products> {
		const db = await openDatabase('products', MIGRATIONS);
		await db.transaction(fill);
		return new Products(db, emit);
	}

	async search(asked: { query?: string; limit: number; cursor?: string }): Promise<Page<Product>> {
		const after = asked.cursor === undefined ? '' : decodeCursor(asked.cursor);
		const words = (asked.query ?? '').toLowerCase().split(/\s+/).filter(Boolean);
		const rows = await this.#db.all<ProductRow>(
			`${SELECT_PRODUCTS} where products.sku > ?
			${words.map(() => "and search_text like ? escape '!'").join(' ')}
			order by products.sku limit ?`,
			after,
			...words.map((word) => `%${word.replaceAll(/[!%_]/g, '!$&')}%`),
			asked.limit + 1,
		);
		const items = rows.slice(0, asked.limit).map(toProduct);
		const last = rows.length > asked.limit ? items.at(-1) : undefined;
		return last === undefined ? { items } : { items, nextCursor: encodeCursor(last.sku) };
	}

	async get(sku: string): Promise<Product> {
		const [row] = await this.#db.all<ProductRow>(`${SELECT_PRODUCTS} where products.sku = ?`, sku);
		if (row === undefined) throw new Rejection(404, 'notFound', { sku });
		return toProduct(row);
	}

	async stock(sku: string): Promise<Stock> {
		const [stock] = await this.#db.all<Stock>(`select ${STOCK} from stock where sku = ?`, sku);
		if (stock === undefined) throw new Rejection(404, 'notFound', { sku });
		return stock;
	}

	async quote(skus: readonly string[]): Promise<{ prices: Price[] }> {
		const rows = await this.#db.all<{ sku: string; price_minor: number }>(
			`select sku, price_minor from products where sku in (${places(skus)})`,
			...skus,
		);
		const known = new Set(rows.map(({ sku }) => sku));
		const unknown = skus.filter((sku) => !known.has(sku));
		if (unknown.length > 0) throw new Rejection(422, 'unknownProduct', { skus: unknown });
		return { prices: rows.map((row) => ({ sku: row.sku, price: euros(row.price_minor) })) };
	}

	async adjustStock({ sku, onHand, version }: Omit<Stock, 'reserved'>): Promise<Stock> {
		const [adjusted] = await this.#db.all<Stock>(
			`update stock set on_hand = ?, version = version + 1
			where sku = ? and version = ? and reserved <= ? returning ${STOCK}`,
			onHand,
			sku,
			version,
			onHand,
		);
		if (adjusted !== undefined) return adjusted;
		const stock = await this.stock(sku);
		throw new Rejection(409, onHand < stock.reserved ? 'belowReserved' : 'stale', stock);
	}

	/** Reserves the stock for every line of an order, or for none, and returns which. Ignores repeated events. */
	async whenPlaced({ orderId, userId, lines, total }: Events['orders.placed']): Promise<boolean> {
		try {
			await this.#db.transaction((t) => reserve(t, orderId, lines));
		} catch (error) {
			if (!(error instanceof Rejection)) throw error;
			this.#emit('products.stockRejected', { orderId });
			return false;
		}
		this.#emit('products.stockReserved', { orderId, userId, total });
		return true;
	}

	/** Releases the reserved stock of an order. */
	async release(orderId: string): Promise<void> {
		await this.#db.transaction(async (t) => {
			const lines = await t.all<Line>(
				'delete from reservations where order_id = ? returning sku, quantity',
				orderId,
			);
			for (const { sku, quantity } of lines.toSorted(bySku)) {
				const sql = 'update stock set reserved = reserved - ?, version = version + 1 where sku = ?';
				await t.run(sql, quantity, sku);
			}
		});
	}
}

/** @throws {Rejection} A product is out of stock. */
async function reserve(t: Statements, orderId: string, lines: readonly Line[]): Promise<void> {
	const inserted = await t.run(
		`insert into reservations values ${lines.map(() => '(?, ?, ?)').join(', ')}
		on conflict do nothing`,
		...lines.flatMap(({ sku, quantity }) => [orderId, sku, quantity]),
	);
	if (inserted === 0) return;
	for (const { sku, quantity } of lines.toSorted(bySku)) {
		const changed = await t.run(
			`update stock set reserved = reserved + ?, version = version + 1
			where sku = ? and on_hand - reserved >= ?`,
			quantity,
			sku,
			quantity,
		);
		if (changed === 0) throw new Rejection(409, 'outOfStock', { sku });
	}
}

/** Sorts rows for locking, so that orders cannot deadlock. */
function bySku(one: Line, other: Line): number {
	return one.sku < other.sku ? -1 : 1;
}

/** Inserts the catalogue into an empty database. */
async function fill(t: Statements): Promise<void> {
	if ((await t.all('select 1 from products limit 1')).length > 0) return;
	const file = process.env.STORE_CATALOGUE ?? 'catalogue.json';
	const catalogue = JSON.parse(readFileSync(file, 'utf8')) as CatalogueItem[];
	for (const { sku, name, category, priceMinor, onHand } of catalogue) {
		const searchText = `${name} ${category} ${sku}`.toLowerCase();
		await t.run('insert into products values (?, ?, ?, ?)', sku, name, searchText, priceMinor);
		await t.run('insert into stock values (?, ?, 0, 1)', sku, onHand);
	}
}

function toProduct({ sku, name, price_minor, available }: ProductRow): Product {
	return { sku, name, price: euros(price_minor), available };
}

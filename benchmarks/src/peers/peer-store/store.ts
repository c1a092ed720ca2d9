// The service of the chapter `everyday` for the peers: `pg` with prepared statements, and Drizzle on the same pool.
import type { ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import { eq, gt } from 'drizzle-orm';
import { drizzle, type NodePgDatabase } from 'drizzle-orm/node-postgres';
import pg from 'pg';
import {
	type Article,
	EXPORT_PAGE,
	type Item,
	items,
	type NewSale,
	type Paging,
	type Sale,
	type Shipment,
	type StoreOptions,
	tablesSql,
} from '../../everyday/store/model.ts';

const HEARTBEAT_MS = 15_000;
const ITEM = 'id, sku, name, description, price_minor as "priceMinor", stock, active';
const PAGE = 'where id > $1 order by id limit $2';

const STATEMENTS = {
	get: `select ${ITEM} from items where id = $1`,
	list: `select ${ITEM} from items ${PAGE}`,
	countSales: 'select count(*) as count from sales where id = $1',
	shipments: `
		select id, reference, state, weight_kg as "weightKg", note, created_at as "createdAt", delivered_at as "deliveredAt"
		from shipments ${PAGE}`,
	articles: `select * from articles ${PAGE}`,
	price: 'select price_minor as "priceMinor" from items where id = $1',
	insertSale: 'insert into sales values ($1, $2, $3, $4)',
	insertSales:
		'insert into sales select * from unnest($1::text[], $2::int[], $3::int[], $4::bigint[])',
	take: 'update items set stock = stock - $2 where id = $1',
	publish: 'insert into articles values ($1, $2, $3) returning *',
	activate: 'update items set active = true where id = 1',
};

type Client = pg.Pool | pg.PoolClient;
type ShipmentRow = Omit<Shipment, 'createdAt' | 'deliveredAt'> & {
	createdAt: Date;
	deliveredAt: Date | null;
};

pg.types.setTypeParser(pg.types.builtins.INT8, Number);

const eventOf = (item: Item): string => `data: ${JSON.stringify(item)}\n\n`;

export class PeerStore {
	readonly #pool: pg.Pool;
	readonly #db: NodePgDatabase;
	readonly #isPooled: boolean;
	readonly #watchers = new Map<number, Set<ServerResponse>>();

	private constructor({ url, isPooled }: StoreOptions) {
		this.#pool = new pg.Pool({ connectionString: url, idleTimeoutMillis: 0 });
		this.#db = drizzle(this.#pool);
		this.#isPooled = isPooled;
	}

	/** @param option The JSON of `StoreOptions`. */
	static async open(option: string): Promise<PeerStore> {
		const store = new PeerStore(JSON.parse(option));
		await store.#pool.query(tablesSql);
		return store;
	}

	get(id: number): Promise<Item> {
		return this.#one('get', [id]);
	}

	async list({ after, limit }: Paging) {
		return { items: await this.#all<Item>('list', [after, limit]) };
	}

	async drizzleGet(id: number) {
		const [item] = await this.#db.select().from(items).where(eq(items.id, id));
		return item;
	}

	async drizzleList({ after, limit }: Paging) {
		return {
			items: await this.#db
				.select()
				.from(items)
				.where(gt(items.id, after))
				.orderBy(items.id)
				.limit(limit),
		};
	}

	async details(id: number) {
		return {
			item: await this.get(id),
			...(await this.#one<{ count: number }>('countSales', [String(id)])),
		};
	}

	async shipments({ after, limit }: Paging) {
		const rows = await this.#all<ShipmentRow>('shipments', [after, limit]);
		return {
			items: rows.map((row) => ({
				...row,
				createdAt: row.createdAt.toISOString(),
				deliveredAt: row.deliveredAt?.toISOString() ?? null,
			})),
		};
	}

	async articles({ after, limit }: Paging) {
		return { items: await this.#all<Article>('articles', [after, limit]) };
	}

	/** Returns all items as server-sent events. */
	export(): Readable {
		return Readable.from(this.#pages());
	}

	/** Sends an item now, and after each change by this process. */
	async watch(id: number, response: ServerResponse): Promise<void> {
		const watchers = this.#watchers.get(id) ?? new Set();
		this.#watchers.set(id, watchers.add(response));
		const heartbeat = setInterval(() => response.write(':\n\n'), HEARTBEAT_MS);
		response.writeHead(200, { 'content-type': 'text/event-stream' }).on('close', () => {
			clearInterval(heartbeat);
			watchers.delete(response);
			if (watchers.size === 0) this.#watchers.delete(id);
		});
		response.write(eventOf(await this.get(id)));
	}

	sell({ id, itemId, quantity }: NewSale): Promise<Sale> {
		return this.#transaction(async (client) => {
			const { priceMinor } = await this.#one<Pick<Item, 'priceMinor'>>('price', [itemId], client);
			const totalMinor = quantity * priceMinor;
			await this.#all('insertSale', [id, itemId, quantity, totalMinor], client);
			await this.#all('take', [itemId, quantity], client);
			return { id, itemId, quantity, totalMinor };
		});
	}

	insertEach(sales: readonly Sale[]) {
		return this.#transaction(async (client) => {
			for (const { id, itemId, quantity, totalMinor } of sales) {
				await this.#all('insertSale', [id, itemId, quantity, totalMinor], client);
			}
			return { count: sales.length };
		});
	}

	async insertAll(sales: readonly Sale[]) {
		const keys = ['id', 'itemId', 'quantity', 'totalMinor'] as const;
		await this.#all(
			'insertSales',
			keys.map((key) => sales.map((sale) => sale[key])),
		);
		return { count: sales.length };
	}

	publish({ id, title, content }: Article): Promise<Article> {
		return this.#one('publish', [id, title, content]);
	}

	async upload(uploaded: readonly Item[]) {
		await this.#all('activate', []);
		return { count: uploaded.length };
	}

	async take(id: number) {
		await this.#all('take', [id, 1]);
		const watchers = this.#watchers.get(id);
		if (watchers !== undefined) {
			const event = eventOf(await this.get(id));
			for (const response of watchers) response.write(event);
		}
		return { id };
	}

	async *#pages(): AsyncGenerator<string> {
		for (let after = 0; ;) {
			const { items: rows } = await this.list({ after, limit: EXPORT_PAGE });
			yield rows.map(eventOf).join('');
			const last = rows[EXPORT_PAGE - 1];
			if (last === undefined) return;
			after = last.id;
		}
	}

	async #all<Row>(
		name: keyof typeof STATEMENTS,
		values: unknown[],
		client: Client = this.#pool,
	): Promise<Row[]> {
		const text = STATEMENTS[name];
		return (await client.query(this.#isPooled ? { text, values } : { name, text, values })).rows;
	}

	async #one<Row>(name: keyof typeof STATEMENTS, values: unknown[], client?: Client): Promise<Row> {
		const [row] = await this.#all<Row>(name, values, client);
		if (row === undefined) throw new Error(`${name} has found no row`);
		return row;
	}

	async #transaction<Result>(work: (client: Client) => Promise<Result>): Promise<Result> {
		const client = await this.#pool.connect();
		try {
			await client.query('begin');
			const result = await work(client);
			await client.query('commit');
			return result;
		} catch (error) {
			await client.query('rollback');
			throw error;
		} finally {
			client.release();
		}
	}
}

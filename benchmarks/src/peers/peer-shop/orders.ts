import { createHash, randomUUIDv7 } from 'node:crypto';
import type { Database } from '../peer-databases/database.ts';
import { openDatabase } from './database.ts';
import {
	decodeCursor,
	type Emit,
	encodeCursor,
	euros,
	type Line,
	type Order,
	type OrderStatus,
	type Page,
	type Price,
	type Reason,
} from './model.ts';
import { Rejection } from './rejection.ts';

const MIGRATIONS = [
	`create table orders (
		id text primary key,
		user_id text not null,
		status text not null,
		reason text,
		lines text not null,
		total_minor bigint not null,
		created_at_ms bigint not null
	)`,
	'create index orders_of_user on orders (user_id, created_at_ms, id)',
	// The key is inserted before its order. With a deferred foreign key, SQLite would scan this table for each order.
	`create table idempotency_keys (
		user_id text not null,
		key text not null,
		input_hash text not null,
		order_id text not null,
		primary key (user_id, key)
	)`,
];

interface OrderRow {
	readonly id: string;
	readonly status: OrderStatus;
	readonly reason: Reason | null;
	readonly lines: string;
	readonly total_minor: number;
	readonly created_at_ms: number;
}

export interface Placing {
	readonly userId: string;
	readonly lines: readonly Line[];
	/** A repeated key returns the same order. Default: no key. */
	readonly idempotencyKey?: string | undefined;
	/** How long to wait for the order to be decided. */
	readonly waitMs: number;
}

const SELECT_ORDERS = `
	select id, status, reason, lines, total_minor, created_at_ms from orders`;

type Quote = (skus: readonly string[]) => Promise<{ prices: readonly Price[] }>;
type Decision = Pick<Order, 'status' | 'reason'>;

export class Orders {
	readonly #db: Database;
	readonly #emit: Emit;
	readonly #quote: Quote;
	/** The calls in this process that wait for the decision about an order. */
	readonly #waiting = new Map<string, Set<(decision: Decision) => void>>();

	private constructor(db: Database, emit: Emit, quote: Quote) {
		this.#db = db;
		this.#emit = emit;
		this.#quote = quote;
	}

	static async open(emit: Emit, quote: Quote): Promise<Orders> {
		return new Orders(await openDatabase('orders', MIGRATIONS), emit, quote);
	}

	async place(placing: Placing): Promise<Order> {
		const { userId, lines, idempotencyKey, waitMs } = placing;
		const wanted = addedUp(lines);
		const hash = createHash('sha256').update(JSON.stringify(lines)).digest('hex');
		const known = idempotencyKey && (await this.#known(userId, idempotencyKey, hash));
		if (known) return this.#decided(known, waitMs, () => this.get(userId, known));
		const { prices } = await this.#quote(wanted.map(({ sku }) => sku));
		const order = pendingOrder(wanted, prices);
		const isFirst = await this.#db.transaction(async (t) => {
			if (idempotencyKey !== undefined) {
				const insert = 'insert into idempotency_keys values (?, ?, ?, ?) on conflict do nothing';
				const claimed = await t.run(insert, userId, idempotencyKey, hash, order.id);
				if (claimed === 0) return false;
			}
			await t.run(
				`insert into orders (id, user_id, status, lines, total_minor, created_at_ms)
				values (?, ?, ?, ?, ?, ?)`,
				order.id,
				userId,
				order.status,
				JSON.stringify(order.lines),
				order.total.amountMinor,
				Date.parse(order.createdAt),
			);
			return true;
		});
		// A call with the same key has placed the order while this one was reading the prices.
		if (!isFirst) return this.place(placing);
		const decided = this.#decided(order.id, waitMs, () => order);
		this.#emit('orders.placed', { orderId: order.id, userId, lines: wanted, total: order.total });
		return decided;
	}

	async get(userId: string, id: string): Promise<Order> {
		const sql = `${SELECT_ORDERS} where id = ? and user_id = ?`;
		const [row] = await this.#db.all<OrderRow>(sql, id, userId);
		if (row === undefined) throw new Rejection(404, 'notFound', { id });
		return toOrder(row);
	}

	async list(
		userId: string,
		{ limit, cursor }: { limit: number; cursor?: string },
	): Promise<Page<Order>> {
		const [ms = '', behind = ''] = cursor === undefined ? [] : decodeCursor(cursor).split(' ');
		if (cursor !== undefined && !/^\d+$/.test(ms))
			throw new Rejection(422, 'invalidCursor', { cursor });
		const createdAtMs = cursor === undefined ? Number.MAX_SAFE_INTEGER : Number(ms);
		const rows = await this.#db.all<OrderRow>(
			`${SELECT_ORDERS} where user_id = ? and (created_at_ms, id) < (?, ?)
			order by created_at_ms desc, id desc limit ?`,
			userId,
			createdAtMs,
			behind,
			limit + 1,
		);
		const items = rows.slice(0, limit).map(toOrder);
		const last = rows.length > limit ? rows[limit - 1] : undefined;
		if (last === undefined) return { items };
		return { items, nextCursor: encodeCursor(`${last.created_at_ms} ${last.id}`) };
	}

	async cancel(userId: string, id: string): Promise<Order> {
		const changes = await this.#db.run(
			`update orders set status = 'cancelled'
			where id = ? and user_id = ? and status in ('pending', 'confirmed')`,
			id,
			userId,
		);
		if (changes > 0) {
			this.#wake(id, { status: 'cancelled' });
			this.#emit('orders.cancelled', { orderId: id });
		}
		const order = await this.get(userId, id);
		if (order.status === 'cancelled') return order;
		throw new Rejection(409, 'notCancellable', { id, status: order.status });
	}

	/** Handles a result from products or payments. Returns `undefined` unless the order was pending. */
	async report(orderId: string, news: 'captured' | Reason): Promise<Decision | undefined> {
		const decision: Decision =
			news === 'captured' ? { status: 'confirmed' } : { status: 'rejected', reason: news };
		const changes = await this.#db.run(
			"update orders set status = ?, reason = ? where id = ? and status = 'pending'",
			decision.status,
			decision.reason ?? null,
			orderId,
		);
		if (changes === 0) return undefined;
		this.#wake(orderId, decision);
		if (news === 'captured') this.#emit('orders.confirmed', { orderId });
		else this.#emit('orders.rejected', { orderId, reason: news });
		return decision;
	}

	#wake(id: string, decision: Decision): void {
		for (const wake of this.#waiting.get(id) ?? []) wake(decision);
	}

	/** Returns the order once it is decided, or its current state after the timeout. */
	async #decided(id: string, waitMs: number, read: () => Order | Promise<Order>): Promise<Order> {
		if (waitMs === 0) return read();
		const { promise, resolve } = Promise.withResolvers<Decision | undefined>();
		// Subscribes before reading the order, because the decision may come in between.
		const waiting = this.#waiting.get(id) ?? new Set();
		this.#waiting.set(id, waiting.add(resolve));
		const timer = setTimeout(() => resolve(undefined), waitMs);
		try {
			const order = await read();
			return order.status === 'pending' ? { ...order, ...(await promise) } : order;
		} finally {
			clearTimeout(timer);
			waiting.delete(resolve);
			if (waiting.size === 0) this.#waiting.delete(id);
		}
	}

	async #known(userId: string, key: string, hash: string): Promise<string | undefined> {
		const [row] = await this.#db.all<{ order_id: string; input_hash: string }>(
			'select order_id, input_hash from idempotency_keys where user_id = ? and key = ?',
			userId,
			key,
		);
		if (row !== undefined && row.input_hash !== hash) {
			throw new Rejection(422, 'idempotencyKeyReused');
		}
		return row?.order_id;
	}
}

/** Adds up the quantities of each sku. */
function addedUp(lines: readonly Line[]): Line[] {
	const quantities = new Map<string, number>();
	for (const { sku, quantity } of lines) {
		quantities.set(sku, (quantities.get(sku) ?? 0) + quantity);
	}
	return [...quantities].map(([sku, quantity]) => ({ sku, quantity }));
}

function pendingOrder(wanted: readonly Line[], prices: readonly Price[]): Order {
	const priceOf = new Map(prices.map(({ sku, price }) => [sku, price]));
	const lines = wanted.map((line) => ({ ...line, price: priceOf.get(line.sku) ?? euros(0) }));
	const totalMinor = lines.reduce((sum, line) => sum + line.quantity * line.price.amountMinor, 0);
	const createdAt = new Date().toISOString();
	return { id: randomUUIDv7(), status: 'pending', lines, total: euros(totalMinor), createdAt };
}

function toOrder({ id, status, reason, lines, total_minor, created_at_ms }: OrderRow): Order {
	return {
		id,
		status,
		...(reason !== null && { reason }),
		lines: JSON.parse(lines),
		total: euros(total_minor),
		createdAt: new Date(created_at_ms).toISOString(),
	};
}

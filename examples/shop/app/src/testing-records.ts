import assert from 'node:assert/strict';
import {
	type Balances,
	checkBank,
	checkSessions,
	checkSet,
	SESSION_GUARANTEES,
	type SetInput,
	type SetOutput,
	type Verdict,
	type VersionedOperation,
	verdictText,
} from '@flotilla/checkers';
import { type History, history, type World } from '@flotilla/simulator';
import type { NewOrder, Order, OrderStatus } from '@shop/contracts';
import { replayedOrders } from './testing-replay.ts';

/** An acknowledged order, and everything that its customer has seen of it. */
export interface Purchase {
	readonly customer: string;
	readonly order: Order;
	readonly seen: VersionedOperation[];
	/** When the customer sent the order, and when the response arrived, in virtual time. */
	readonly calledAt: number;
	readonly returnedAt: number;
}

/** The progress of each status. It never decreases. */
const progress: Readonly<Record<OrderStatus, number>> = {
	pending: 1,
	confirmed: 2,
	rejected: 2,
	cancelled: 3,
};

/** Records the responses to clients. The checkers verify them at the end. */
export class Records {
	/** By the id of the order. */
	readonly purchases = new Map<string, Purchase>();
	/** The number of orders without a response. Each of them may exist. */
	unresolved = 0;
	readonly ledger: History<null, Balances>;
	readonly #world: World;
	readonly #sessions: VersionedOperation[][] = [];
	#readers = 0;
	readonly #lists = new Map<string, History<SetInput, SetOutput>>();

	constructor(world: World) {
		this.#world = world;
		this.ledger = history(world);
	}

	/** Records an acknowledged order. */
	placed(customer: string, wanted: NewOrder, order: Order, calledAt: number): Purchase {
		const quantities = new Map<string, number>();
		for (const { sku, quantity } of wanted.lines) {
			quantities.set(sku, (quantities.get(sku) ?? 0) + quantity);
		}
		assert.deepEqual(
			order.lines.map(({ sku, quantity }) => [sku, quantity]),
			[...quantities],
			'the order is not what its customer has asked for',
		);
		const returnedAt = this.#world.nowMs();
		const purchase = this.besides({ customer, order, seen: [], calledAt, returnedAt });
		this.purchases.set(order.id, purchase);
		this.saw(purchase, order, 'write');
		return purchase;
	}

	/** Records a response with an order. */
	saw(
		{ order, seen }: Purchase,
		{ status, reason, ...shown }: Order,
		kind: 'read' | 'write',
	): void {
		const { status: _status, reason: _reason, ...placed } = order;
		assert.deepEqual(shown, placed, 'a customer was shown another order than the one placed');
		assert.equal(reason !== undefined, status === 'rejected', 'only a rejected order has a reason');
		seen.push({ kind, key: order.id, version: progress[status] });
	}

	/** Returns the same purchase for a separate, concurrent session. */
	besides(purchase: Purchase): Purchase {
		const seen: VersionedOperation[] = [];
		this.#sessions.push(seen);
		return { ...purchase, seen };
	}

	/** Records the complete list of a customer's orders. */
	async listed(customer: string, read: () => Promise<readonly string[]>): Promise<void> {
		const list = this.#lists.get(customer) ?? history<SetInput, SetOutput>(this.#world);
		this.#lists.set(customer, list);
		const reader = `reader ${++this.#readers}`;
		await list.run(reader, { kind: 'read' }, read, (ids) => ids);
	}

	/** @throws {AssertionError} The responses contradict each other. */
	check(): void {
		for (const guarantee of SESSION_GUARANTEES) {
			pass(`orders keep ${guarantee}`, checkSessions(this.#sessions, guarantee));
		}
		for (const [customer, { operations }] of this.#lists) {
			pass('lists of orders', checkSet([...this.#ordersOf(customer), ...operations]));
		}
		pass('the ledger', checkBank(this.ledger.operations, { total: 0, mayOwe: true }));
	}

	/** Returns the orders as additions to a set. Takes those without a response from the database. */
	#ordersOf(customer: string): Parameters<typeof checkSet>[0] {
		const orders = replayedOrders(this.#world).filter(({ userId }) => userId === customer);
		return orders.map(({ id: element }, index) => {
			const purchase = this.purchases.get(element);
			const input = { kind: 'add', element } as const;
			const process = `order ${index}`;
			if (purchase === undefined) {
				return { process, input, calledAt: 0, returnedAt: Infinity, outcome: 'unknown' };
			}
			const { calledAt, returnedAt } = purchase;
			return { process, input, output: null, calledAt, returnedAt, outcome: 'ok' };
		});
	}
}

function pass(name: string, verdict: Verdict): void {
	assert.ok(
		verdict.verdict === 'ok',
		`${name}
${verdictText(verdict)}`,
	);
}

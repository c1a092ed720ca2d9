import assert from 'node:assert/strict';
import type { World } from '@flotilla/simulator';
import type { Order } from '@shop/contracts';
import { byCustomer, sales } from '@shop/orders';

type Replayed = Order & { readonly userId: string };

/** Replays the log naively, without the code of the aggregate or of a projection. */
export function replayedOrders(world: World): readonly Replayed[] {
	const orders = new Map<string, Replayed>();
	const log = world.rows('orders')`
		select event, cast(data as text) as data from flotilla_log
		where stream is not null order by stream, version`;
	for (const { event, data } of log) {
		const { orderId, order, ...rest } = JSON.parse(String(data));
		// Each later event has the name of the status to which it leads.
		const status = String(event).replace('orders@1/', '');
		orders.set(orderId, { ...orders.get(orderId), status, ...order, ...rest });
	}
	return [...orders.values()];
}

export function confirmedOrders(world: World): readonly Replayed[] {
	return replayedOrders(world).filter(({ status }) => status === 'confirmed');
}

export function totalMinorOf(orders: readonly Order[]): number {
	return orders.reduce((sum, { total }) => sum + total.amountMinor, 0);
}

export function projectionsEqualReplay(world: World): void {
	const rows = world.rows('orders');
	world.eventually('the orders by customer equal a replay', () => {
		same(
			rows`select id, user_id, status, reason, total_minor from ${byCustomer.tables.orders}`,
			replayedOrders(world).map((one) => [
				one.id,
				one.userId,
				one.status,
				one.reason,
				one.total.amountMinor,
			]),
		);
	});
	world.eventually('the popular products equal a replay', () => {
		const pieces = new Map<string, number>();
		for (const { sku, quantity } of confirmedOrders(world).flatMap(({ lines }) => lines)) {
			pieces.set(sku, (pieces.get(sku) ?? 0) + quantity);
		}
		same(rows`select sku, pieces from ${sales.tables.products} where pieces <> 0`, [...pieces]);
	});
	world.eventually('the revenue by day equals a replay', () => {
		const days = Map.groupBy(confirmedOrders(world), ({ createdAt }) => createdAt.split('T')[0]);
		same(
			rows`select * from ${sales.tables.days} where orders <> 0 or revenue_minor <> 0`,
			[...days].map(([day, orders]) => [day, orders.length, totalMinorOf(orders)]),
		);
	});
}

function same(projection: readonly object[], replay: readonly object[]): void {
	const lines = (all: readonly object[]) => all.map((row) => Object.values(row).join(' ')).sort();
	assert.deepEqual(lines(projection), lines(replay));
}

import assert from 'node:assert/strict';
import type { ReadRows, World } from '@flotilla/simulator';
import { defaultOptions } from './app.ts';
import type { Records } from './testing-records.ts';
import { confirmedOrders, replayedOrders, totalMinorOf } from './testing-replay.ts';

/** Scarce and expensive products, so that some orders are rejected or declined. */
export const SKUS = ['COF-001', 'COF-004', 'TEA-011', 'GAM-011', 'AUD-011'];

/** A state and the time at which it began. */
interface Since {
	readonly state: string;
	readonly atMs: number;
}

/**
 * Checks the committed data of each service after every transaction.
 *
 * @returns The current status of each order by its id.
 */
export function neverWrong(world: World): ReadonlyMap<unknown, Since> {
	world.always('stock is never negative', 'products', (rows) => {
		assert.deepEqual(rows`select * from stock where reserved < 0 or reserved > on_hand`, []);
	});
	world.always('reserved pieces are those of the reservations', 'products', (rows) => {
		const wrong = rows`
			select sku, reserved, coalesce(sum(quantity), 0) as counted
			from stock left join reservations using (sku)
			group by sku, reserved having reserved <> coalesce(sum(quantity), 0)`;
		assert.deepEqual(wrong, []);
	});
	world.always('the ledger sums to zero', 'payments', (rows) => {
		const wrong = rows`select sum(amount_minor) as total from entries having sum(amount_minor) <> 0`;
		assert.deepEqual(wrong, []);
	});
	world.always('nothing is charged twice', 'payments', (rows) => {
		const twice = rows`
			select order_id from entries where account = 'cash' and booking = 'capture'
			group by order_id having count(*) > 1`;
		assert.deepEqual(twice, []);
	});
	world.always('nothing is refunded that was not charged', 'payments', (rows) => {
		const uncharged = rows`
			select order_id from payments where state = 'refunded'
			except select order_id from entries where booking = 'capture'`;
		assert.deepEqual(uncharged, []);
	});
	onlyAllowed(world, 'payments', (rows) => rows`select order_id as id, state from payments`, {
		// A capture and its refund may commit in one group.
		'': ['captured', 'declined', 'void', 'refunded'],
		captured: ['refunded'],
	});
	const lastEvents = (rows: ReadRows) => rows`
		select ordering_key as id, replace(event, 'orders@1/', '') as state from flotilla_log
		where (stream, version) in (select stream, max(version) from flotilla_log group by stream)`;
	return onlyAllowed(world, 'orders', lastEvents, {
		'': ['opened'],
		opened: ['confirmed', 'rejected', 'cancelled'],
		confirmed: ['cancelled'],
	});
}

/** Checks the transitions: each status may only follow certain others. */
function onlyAllowed(
	world: World,
	service: string,
	statesIn: (rows: ReadRows) => ReturnType<ReadRows>,
	allowed: Readonly<Record<string, readonly string[]>>,
): ReadonlyMap<unknown, Since> {
	const known = new Map<unknown, Since>();
	world.always(`${service} change only as they may`, service, (rows) => {
		for (const { id, state } of statesIn(rows)) {
			const before = known.get(id)?.state ?? '';
			const after = String(state);
			if (before === after) continue;
			assert.ok(allowed[before]?.includes(after), `${id} was '${before}', then '${after}'`);
			known.set(id, { state: after, atMs: world.nowMs() });
		}
	});
	return known;
}

export function checkoutsEnd(world: World): void {
	world.eventually('no checkout is left for an operator', () => {
		const left = world.rows('orders')`
			select id, state, error from flotilla_sagas where state <> 'ended'
			union all select id, state, error from flotilla_jobs where operation like '%checkOut'`;
		assert.deepEqual(left, []);
	});
}

/** Checks the final state, after all faults are repaired and all events have arrived. */
export function rightInTheEnd(world: World, records: Records): void {
	checkoutsEnd(world);
	// Cursors do not advance for a reader without subscriptions, and for a projection, which has its own.
	world.eventually('every event has taken effect', () => {
		for (const service of ['orders', 'products', 'payments']) {
			const behind = world.rows(service)`
				select reader from flotilla_parked
				union all select id from flotilla_log where position is null
				union all select reader from flotilla_readers
				where events is distinct from '{}' and reader not like '%/%'
					and position < (select coalesce(max(position), 0) from flotilla_log)`;
			assert.deepEqual(behind, []);
		}
	});
	world.eventually('no acknowledged order is lost, and none was placed twice', () => {
		const placed = replayedOrders(world);
		const ids = new Set(placed.map(({ id }) => id));
		for (const id of records.purchases.keys()) assert.ok(ids.has(id), `order ${id} is lost`);
		const more = ids.size - records.purchases.size;
		assert.ok(more <= records.unresolved, `${more} orders too many, ${records.unresolved} unsure`);
	});
	const statuses = ['confirmed', 'cancelled', 'rejected'];
	for (const status of statuses) world.sometimes(`an order ends ${status}`, false);
	world.eventually('all services agree about every order', () => {
		for (const { id: orderId, status } of replayedOrders(world)) {
			const reserved = world.rows('products')`
				select sku from reservations where order_id = ${orderId}`;
			const paid = world.rows('payments')`
				select state from payments where order_id = ${orderId} and state = 'captured'`;
			const agreed = status === 'confirmed' ? 1 : 0;
			assert.equal(Math.min(reserved.length, 1), agreed, `${orderId} is ${status}`);
			assert.equal(paid.length, agreed, `${orderId} is ${status}`);
			world.sometimes(`an order ends ${status}`);
		}
	});
	world.eventually('the cash is that of the confirmed orders', () => {
		const [cash] = world.rows('payments')`
			select coalesce(sum(amount_minor), 0) as total from entries where account = 'cash'`;
		assert.equal(cash?.total, totalMinorOf(confirmedOrders(world)));
	});
}

/**
 * Checks the reason of each rejection: too few pieces at some time, or a total above the limit.
 *
 * @param orders The status of each order by its id.
 */
export function rejectedForAReason(
	world: World,
	records: Records,
	orders: ReadonlyMap<unknown, Since>,
): void {
	const shelf = new Map<string, { readonly atMs: number; readonly available: number }[]>();
	world.always('pieces are on the shelf or reserved', 'products', (rows) => {
		const pieces = SKUS.flatMap(
			(sku) => rows`select sku, on_hand - reserved as available from stock where sku = ${sku}`,
		);
		for (const { sku, available } of pieces) {
			const moments = shelf.get(String(sku)) ?? [];
			shelf.set(String(sku), moments);
			if (moments.at(-1)?.available === available) continue;
			moments.push({ atMs: world.nowMs(), available: Number(available) });
		}
	});
	const wasShort = (sku: string, quantity: number, sinceMs: number, untilMs: number): boolean =>
		(shelf.get(sku) ?? []).some(({ atMs, available }, index, moments) => {
			const nextMs = moments[index + 1]?.atMs ?? Infinity;
			return atMs <= untilMs && nextMs >= sinceMs && available < quantity;
		});
	world.eventually('every rejection has its reason', () => {
		const rejected = replayedOrders(world).filter(({ status }) => status === 'rejected');
		for (const { id, reason, total } of rejected) {
			const isDear = total.amountMinor > defaultOptions.declineAboveMinor;
			const purchase = records.purchases.get(id);
			if (reason === 'declined') assert.ok(isDear, `${id} was declined for ${total.amountMinor}`);
			else if (purchase !== undefined) {
				const { order, calledAt } = purchase;
				const rejectedMs = orders.get(id)?.atMs ?? Infinity;
				const isShort = order.lines.some(({ sku, quantity }) =>
					wasShort(sku, quantity, calledAt, rejectedMs),
				);
				assert.ok(isShort, `${id} was rejected although there was always enough stock`);
			}
		}
	});
}

import { Stock } from '@shop/contracts';
import { list, type VersionedRows, versionedRows, type Writer } from 'flotilla';
import { z } from 'zod';

export const stocks: VersionedRows<Stock> = versionedRows('stock', { row: Stock, key: 'sku' });

const Reservation = z.object({ sku: z.string(), quantity: z.int() });

export interface Line {
	readonly sku: string;
	readonly quantity: number;
}

/** Reserves the stock for every line of an order, or for none. @returns Whether it was reserved. */
export async function reserve(
	t: Writer,
	orderId: string,
	lines: readonly Line[],
): Promise<boolean> {
	const skus = lines.map(({ sku }) => sku);
	const found = await t.all(Stock)`select * from stock where sku in (${list(skus)})`;
	const missing = lines.some(({ sku, quantity }) => {
		const stock = found.find((one) => one.sku === sku);
		return stock === undefined || stock.onHand - stock.reserved < quantity;
	});
	if (missing) return false;
	// Rows are locked in the same order everywhere, so that orders cannot deadlock.
	const sorted = lines.toSorted((a, b) => (a.sku < b.sku ? -1 : 1));
	// Statements run in the order of their calls. None waits for the response to another one.
	await Promise.all(
		sorted.flatMap(({ sku, quantity }) => [
			changeReserved(t, sku, quantity),
			t.run`
				insert into reservations (order_id, sku, quantity) values (${orderId}, ${sku}, ${quantity})`,
		]),
	);
	return true;
}

/** Releases the reserved stock of an order. */
export async function release(t: Writer, orderId: string): Promise<void> {
	const lines = await t.all(Reservation)`
		select sku, quantity from reservations where order_id = ${orderId} order by sku`;
	if (lines.length === 0) return;
	for (const { sku, quantity } of lines) await changeReserved(t, sku, -quantity);
	await t.run`delete from reservations where order_id = ${orderId}`;
}

/** Counts the version too, so that a correction which has not seen this change is stale. */
function changeReserved(t: Writer, sku: string, by: number): Promise<unknown> {
	return t.run`
		update stock set reserved = reserved + ${by}, version = version + 1 where sku = ${sku}`;
}

import { euros, Order, Orders, SoldProduct } from '@shop/contracts';
import { json } from 'flotilla';
import { type Projecting, projection } from 'flotilla/projections';
import { z } from 'zod';
import type { Handlers, OrdersEnvironment } from './needs.ts';

/** The read models "popular products" and "revenue by day". Both count the orders that are confirmed now. */
export const sales = projection('sales', {
	version: 1,
	tables: {
		// Later events name only the order, so the projection remembers its content.
		orders: { columns: 'id text primary key, content jsonb not null, is_counted boolean not null' },
		products: {
			columns: 'sku text primary key, pieces bigint not null',
			indexes: ['pieces desc, sku'],
		},
		days: {
			columns: 'day text primary key, orders bigint not null, revenue_minor bigint not null',
		},
	},
	from: { orders: Orders },
	on: {
		orders: {
			opened: async ({ order }, event) => {
				const { t, tables } = event;
				await t.run`insert into ${tables.orders} values (${order.id}, ${json(order)}, false)`;
				if (order.status === 'confirmed') await count(event, order.id, 1);
			},
			confirmed: ({ orderId }, event) => count(event, orderId, 1),
			cancelled: ({ orderId }, event) => count(event, orderId, -1),
		},
	},
});

const ContentRow = z.object({ content: Order });
const DayRow = z.object({ day: z.string(), orders: z.int(), revenueMinor: z.int() });

/** Adds an order to the sums, or takes it out if it is in them. */
async function count(
	{ t, tables }: Projecting<'orders' | 'products' | 'days'>,
	orderId: string,
	sign: 1 | -1,
): Promise<void> {
	const row = await t.first(ContentRow)`
		update ${tables.orders} set is_counted = ${sign > 0}
		where id = ${orderId} and is_counted = ${sign < 0} returning content`;
	if (row === undefined) return;
	const { lines, total, createdAt } = row.content;
	for (const { sku, quantity } of lines) {
		await t.run`
			insert into ${tables.products} as sums values (${sku}, ${sign * quantity})
			on conflict (sku) do update set pieces = sums.pieces + excluded.pieces`;
	}
	await t.run`
		insert into ${tables.days} as sums
		values (${createdAt.slice(0, 10)}, ${sign}, ${sign * total.amountMinor})
		on conflict (day) do update set orders = sums.orders + excluded.orders,
			revenue_minor = sums.revenue_minor + excluded.revenue_minor`;
}

/** These queries do not wait for the projection: nobody minds numbers that are a moment old. */
export function salesQueries({
	read,
}: OrdersEnvironment): Pick<Handlers['queries'], 'popular' | 'revenue'> {
	return {
		popular: async () => ({
			products: await read(
				(t) => t.all(SoldProduct)`
					select * from ${sales.tables.products} where pieces > 0 order by pieces desc, sku limit 10`,
			),
		}),

		revenue: async () => {
			const days = await read(
				(t) => t.all(DayRow)`
					select * from ${sales.tables.days} where orders > 0 order by day desc limit 90`,
			);
			return {
				days: days.map(({ revenueMinor, ...day }) => ({ ...day, revenue: euros(revenueMinor) })),
			};
		},
	};
}

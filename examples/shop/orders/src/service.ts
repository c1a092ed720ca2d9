import { Orders } from '@shop/contracts';
import { type Call, type OutputOf, type Service, service } from 'flotilla';
import { byCustomer, findOrders } from './by-customer.ts';
import { checkOut, checkoutOf } from './checkout-saga.ts';
import { choreography } from './choreography.ts';
import { placeOf } from './cursor.ts';
import { migrations } from './migrations.ts';
import { type Handlers, needs, type OrdersEnvironment } from './needs.ts';
import { addedUp, pendingOrder } from './new-order.ts';
import { cancel, findOrder, OrderStream, open } from './order.ts';
import { takeOldOrders } from './order-rows.ts';
import { sales, salesQueries } from './sales.ts';
import { isFinal } from './status.ts';

export interface OrdersOptions {
	/** How new orders are settled. An order in progress ends as it began. */
	readonly checkout: 'saga' | 'events';
}

export function orders(options: OrdersOptions): Service {
	const parts = { needs, migrations, aggregates: [OrderStream], projections: [byCustomer, sales] };
	return service(Orders, parts, (environment) => ({
		queries: queries(environment),
		commands: commands(environment, options),
		on: choreography,
		schedules: { importOld: { everyMs: 60_000 } },
	}));
}

type ListOf = typeof Orders.definition.queries.ofCustomer;

function queries(environment: OrdersEnvironment): Handlers['queries'] {
	const { call, read, live } = environment;
	const pageOf = (
		{ userId, limit, cursor }: OutputOf<ListOf['input']>,
		errors: Call<ListOf>['errors'],
	) => {
		const after = cursor === undefined ? undefined : placeOf(cursor);
		if (cursor !== undefined && after === undefined) throw errors.invalidCursor({ cursor });
		// A customer who has just ordered must find the order, so the read waits for the projection.
		return read((t) => findOrders(t, userId, { after, limit }), { after: 'orders:latest' });
	};
	return {
		...salesQueries(environment),

		get: async ({ id }, { principal, errors }) => {
			const order = await read((t) => findOrder(t, principal.subject, id));
			if (order === undefined) throw errors.notFound({ id });
			return order;
		},

		list: (page, { principal, errors }) => pageOf({ ...page, userId: principal.subject }, errors),

		ofCustomer: (page, { errors }) => pageOf(page, errors),

		watch: async function* ({ id }, { principal, errors }) {
			const userId = principal.subject;
			for await (const order of live(id, (t) => findOrder(t, userId, id))) {
				if (order === undefined) throw errors.notFound({ id });
				yield order;
				if (isFinal(order.status)) return;
			}
		},

		timeline: async ({ id }, { principal, errors }) => {
			const found = await read((t) => findOrder(t, principal.subject, id));
			if (found === undefined) throw errors.notFound({ id });
			return checkoutOf(environment, found);
		},

		payment: async ({ id }, { principal, errors }) => {
			const found = await read((t) => findOrder(t, principal.subject, id));
			if (found === undefined) throw errors.notFound({ id });
			return call.payments.paid({ orderId: id });
		},
	};
}

function commands(
	environment: OrdersEnvironment,
	{ checkout }: OrdersOptions,
): Handlers['commands'] {
	const { call, tx } = environment;
	const hasSaga = checkout === 'saga';
	return {
		place: async (newOrder, { principal, errors }) => {
			const userId = principal.subject;
			const lines = addedUp(newOrder);
			// Calls to other services must come before the transaction.
			const quote = await call.products.try.quote({ skus: lines.map(({ sku }) => sku) });
			if (!quote.ok) throw errors.unknownProduct(quote.error.data);
			const order = pendingOrder(lines, quote.value.prices);
			return tx(async (t) => {
				await open(t, userId, order);
				const placed = { orderId: order.id, userId, lines, total: order.total };
				// The aggregate has emitted `opened` for the projections. `placed` is for other services.
				t.emit.placed({ ...placed, hasSaga });
				// The saga runs after the commit, so the customer gets a response while payments is unavailable.
				if (hasSaga) await t.startSaga.checkOut(placed, { id: order.id });
				return order;
			});
		},

		cancel: ({ id }, { principal, errors }) =>
			tx(async (t) => {
				const order = await findOrder(t, principal.subject, id);
				if (order === undefined) throw errors.notFound({ id });
				if (order.status === 'rejected') {
					throw errors.notCancellable({ id, status: order.status });
				}
				await cancel(t, id);
				return { ...order, status: 'cancelled' };
			}),

		checkOut: checkOut(environment),

		importOld: () =>
			tx(async (t) => {
				const old = await takeOldOrders(t);
				for (const { userId, ...order } of old) await open(t, userId, order);
				if (old.length > 0) t.enqueue.orders.importOld();
			}),
	};
}

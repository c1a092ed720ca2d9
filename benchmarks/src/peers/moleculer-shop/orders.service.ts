import type { ServiceBroker, ServiceSchema } from 'moleculer';
import type { Events, Line, Price } from '../peer-shop/model.ts';
import { Orders } from '../peer-shop/orders.ts';
import { type Call, creating, emitter, rejecting, userOf } from './caller.ts';
import { aboutOrder, byId, newOrder, paging } from './parameters.ts';

const DEFAULT_WAIT_MS = 2_000;

export async function ordersService(broker: ServiceBroker): Promise<ServiceSchema> {
	const orders = await Orders.open(
		emitter((name, data) => broker.emit(name, data)),
		(skus) => broker.call<{ prices: Price[] }, object>('products.quote', { skus }),
	);
	return {
		name: 'orders',
		dependencies: ['products'],
		actions: {
			place: {
				params: newOrder,
				handler: (call: Call<{ lines: Line[] }>) =>
					creating(
						call,
						({ id }) => `/v1/orders/${id}`,
						async () => {
							const { idempotencyKey, waitMs = DEFAULT_WAIT_MS } = call.meta;
							const { lines } = call.params;
							return orders.place({ userId: userOf(call), lines, idempotencyKey, waitMs });
						},
					),
			},
			get: {
				params: byId,
				handler: (call: Call<{ id: string }>) =>
					rejecting(() => orders.get(userOf(call), call.params.id)),
			},
			list: {
				params: paging,
				handler: (call: Call<Parameters<Orders['list']>[1]>) =>
					rejecting(() => orders.list(userOf(call), call.params)),
			},
			cancel: {
				params: byId,
				handler: (call: Call<{ id: string }>) =>
					rejecting(() => orders.cancel(userOf(call), call.params.id)),
			},
		},
		events: {
			'products.stockRejected': {
				params: aboutOrder,
				handler: async ({ params }: Call<Events['products.stockRejected']>) => {
					await orders.report(params.orderId, 'outOfStock');
				},
			},
			'payments.captured': {
				params: aboutOrder,
				handler: async ({ params }: Call<Events['payments.captured']>) => {
					await orders.report(params.orderId, 'captured');
				},
			},
			'payments.declined': {
				params: aboutOrder,
				handler: async ({ params }: Call<Events['payments.declined']>) => {
					await orders.report(params.orderId, 'declined');
				},
			},
		},
	};
}

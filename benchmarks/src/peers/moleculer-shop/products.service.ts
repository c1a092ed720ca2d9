import type { ServiceBroker, ServiceSchema } from 'moleculer';
import type { Events } from '../peer-shop/model.ts';
import { Products } from '../peer-shop/products.ts';
import { type Call, emitter, rejecting } from './caller.ts';
import { aboutOrder, adjustment, bySku, placed, search, skus } from './parameters.ts';

export async function productsService(broker: ServiceBroker): Promise<ServiceSchema> {
	const products = await Products.open(emitter((name, data) => broker.emit(name, data)));
	return {
		name: 'products',
		actions: {
			search: {
				params: search,
				handler: ({ params }: Call<Parameters<Products['search']>[0]>) => products.search(params),
			},
			get: {
				params: bySku,
				handler: ({ params }: Call<{ sku: string }>) => rejecting(() => products.get(params.sku)),
			},
			stock: {
				params: bySku,
				handler: ({ params }: Call<{ sku: string }>) => rejecting(() => products.stock(params.sku)),
			},
			quote: {
				params: skus,
				handler: ({ params }: Call<{ skus: string[] }>) =>
					rejecting(() => products.quote(params.skus)),
			},
			adjustStock: {
				params: adjustment,
				handler: ({ params }: Call<Parameters<Products['adjustStock']>[0]>) =>
					rejecting(() => products.adjustStock(params)),
			},
		},
		events: {
			'orders.placed': {
				params: placed,
				handler: async ({ params }: Call<Events['orders.placed']>) => {
					await products.whenPlaced(params);
				},
			},
			'orders.rejected': {
				params: aboutOrder,
				handler: ({ params }: Call<Events['orders.rejected']>) => products.release(params.orderId),
			},
			'orders.cancelled': {
				params: aboutOrder,
				handler: ({ params }: Call<Events['orders.cancelled']>) => products.release(params.orderId),
			},
		},
	};
}

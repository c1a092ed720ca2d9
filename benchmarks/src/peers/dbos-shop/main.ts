// `STORE_SERVE=orders node main.ts` runs one service or the gateway. The workflows of orders call the other
// services, so no service sends events.
import { z } from 'zod';
import * as schemas from '../nestjs-shop/schemas.ts';
import type { Emit, Order } from '../peer-shop/model.ts';
import { Orders, type Placing } from '../peer-shop/orders.ts';
import { Payments } from '../peer-shop/payments.ts';
import { Products } from '../peer-shop/products.ts';
import { Users } from '../peer-shop/users.ts';
import { call, serve, serveActions } from './calls.ts';
import { routeGateway } from './gateway.ts';

/** The module with the workflows. It is JavaScript, because DBOS is installed only on demand. */
interface Workflows {
	launch(orders: Orders): Promise<{
		place(placing: Placing): Promise<Order>;
		cancel(userId: string, id: string): Promise<Order>;
	}>;
}

const Nothing = z.object({});
const emit: Emit = () => {};

const processes: Readonly<Record<string, () => Promise<void>>> = {
	gateway: () => serve('gateway', routeGateway),
	users: async () => {
		const users = await Users.open();
		await serveActions('users', (offer) => {
			offer('register', schemas.NewUser, (user) => users.register(user));
			offer('signIn', schemas.Credentials, (credentials) => users.signIn(credentials));
			offer('keys', Nothing, () => users.keys());
		});
	},
	products: async () => {
		const products = await Products.open(emit);
		await serveActions('products', (offer) => {
			offer('search', schemas.Search, ({ query = '', limit, cursor = '' }) =>
				products.search({ query, limit, cursor }),
			);
			offer('get', schemas.BySku, ({ sku }) => products.get(sku));
			offer('stock', schemas.BySku, ({ sku }) => products.stock(sku));
			offer('quote', schemas.Skus, ({ skus }) => products.quote(skus));
			offer('adjustStock', schemas.StockAdjustment, (change) => products.adjustStock(change));
			offer('reserve', schemas.Placed, async (order) => ({
				isReserved: await products.whenPlaced(order),
			}));
			offer('release', schemas.AboutOrder, ({ orderId }) => products.release(orderId));
		});
	},
	payments: async () => {
		const payments = await Payments.open(emit);
		await serveActions('payments', (offer) => {
			offer('ledger', Nothing, () => payments.ledger());
			offer('charge', schemas.Reserved, async (bill) => ({
				isAccepted: await payments.whenReserved(bill),
			}));
			offer('refund', schemas.AboutOrder, (order) => payments.whenCancelled(order));
		});
	},
	orders: async () => {
		const orders = await Orders.open(emit, (skus) => call('products', 'quote', { skus }));
		const { launch }: Workflows = await import(import.meta.resolve('../durable/dbos-checkout.mjs'));
		const { place, cancel } = await launch(orders);
		await serveActions('orders', (offer) => {
			offer('place', schemas.Placing, place);
			offer('cancel', schemas.OrderOfUser, ({ userId, id }) => cancel(userId, id));
			offer('get', schemas.OrderOfUser, ({ userId, id }) => orders.get(userId, id));
			offer('list', schemas.OrdersOfUser, ({ userId, limit, cursor }) =>
				orders.list(userId, { limit, ...(cursor !== undefined && { cursor }) }),
			);
		});
	},
};

const start = processes[process.env.STORE_SERVE ?? ''];
if (start === undefined) throw new Error('STORE_SERVE must name one service, or the gateway');
await start();

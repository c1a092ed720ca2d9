import { type App, app } from 'flotilla';
import { catalogue, type Item } from './catalogue.ts';
import { orders } from './orders.ts';
import { payments } from './payments.ts';
import { products } from './products.ts';
import { users } from './users.ts';

/** Creates the shop. The first start inserts these products. */
export function shopOf(items: readonly Item[]): App {
	return app('plain-shop', [users, products(items), orders, payments]);
}

export default shopOf(catalogue);

// The plain shop on an ordinary Drizzle schema. It keeps the contracts and the service users, which no order calls.
import { users } from '@examples/plain-shop/users';
import { type App, app } from 'flotilla';
import { orders } from './orders.ts';
import { payments } from './payments.ts';
import { type Item, products } from './products.ts';

export function shopOf(items: readonly Item[]): App {
	return app('drizzle-shop', [users, products(items), orders, payments]);
}

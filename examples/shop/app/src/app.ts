import { type MailerOptions, mailer } from '@shop/mailer';
import { type OrdersOptions, orders } from '@shop/orders';
import { type PaymentsOptions, payments, payments1 } from '@shop/payments';
import { products } from '@shop/products';
import { users } from '@shop/users';
import { visits } from '@shop/visits';
import { giftCards, wallets } from '@shop/wallets';
import { type App, app } from 'flotilla';

export interface ShopOptions extends OrdersOptions, PaymentsOptions, Partial<MailerOptions> {}

/** Payments above 1 000.00 are declined. */
export const defaultOptions: ShopOptions = { checkout: 'saga', declineAboveMinor: 100_000 };

/** Makes the shop with other options. It has a mailer if there is a mail server. */
export function configuredShop({ mailUrl, ...options }: ShopOptions): App {
	const mailers = mailUrl === undefined ? [] : [mailer({ mailUrl })];
	return app('shop', [...smallShop(options).services, giftCards, wallets, visits, ...mailers]);
}

/** Makes a shop of the four services that an order needs, for simulations and benchmarks. */
export function smallShop(changes: Partial<OrdersOptions & PaymentsOptions>): App {
	const options = { ...defaultOptions, ...changes };
	return app('shop', [users, products, orders(options), payments(options), payments1]);
}

const shop: App = configuredShop(defaultOptions);
export default shop;

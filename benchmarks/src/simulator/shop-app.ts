import { orders } from '@shop/orders';
import { payments } from '@shop/payments';
import { products } from '@shop/products';
import { users } from '@shop/users';
import { type App, app } from 'flotilla';

/** The services of an order as a choreography, without a limit of payments. */
const shop: App = app('shop', [
	users,
	products,
	orders({ checkout: 'events' }),
	payments({ declineAboveMinor: 10 ** 9 }),
]);
export default shop;

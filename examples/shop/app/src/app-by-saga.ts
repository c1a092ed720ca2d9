import type { App } from 'flotilla';
import { smallShop } from './app.ts';

/** The services of an order, whose checkout is a saga. */
const shop: App = smallShop({ checkout: 'saga' });
export default shop;

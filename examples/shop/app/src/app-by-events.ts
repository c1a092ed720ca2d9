import type { App } from 'flotilla';
import { smallShop } from './app.ts';

/** The services of an order, whose checkout is a choreography. */
const shop: App = smallShop({ checkout: 'events' });
export default shop;

import { Recommendations } from '@shop/contracts';
import { type App, app } from 'flotilla';
import shop from './app.ts';

/** The shop in several processes. One of them is written in Python. */
const fleet: App = app(shop.name, shop.services, { external: [Recommendations] });
export default fleet;

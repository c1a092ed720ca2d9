import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { externalService } from '@flotilla/gateway/external-service';
import { Orders, Products, Recommendations } from '@shop/contracts';
import { type App, app, type Service } from 'flotilla';
import shop from './app.ts';

export const recommendations: Service = externalService(Recommendations, {
	command: ['python3', 'main.py'],
	directory: new URL('../../recommendations/', import.meta.url),
	needs: { orders: Orders, products: Products },
	on: { orders: ['placed', 'rejected', 'cancelled'] },
});

const hasPython = (process.env.PATH ?? '')
	.split(delimiter)
	.some((directory) => existsSync(join(directory, 'python3')));

/** The shop in several processes, with the service in Python if this machine can run it. */
const fleet: App = app(shop.name, [...shop.services, ...(hasPython ? [recommendations] : [])]);
export default fleet;

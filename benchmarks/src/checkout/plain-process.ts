// One process of the plain shop or of its form on Drizzle, with the catalogue that all shops of the benchmark sell.
import { readFileSync } from 'node:fs';
import config from '@examples/plain-shop/config';
import { serve } from '@flotilla/server';
import { main } from 'flotilla/run';
import { placement } from './placement.ts';

await main(async ({ environment }) => {
	const catalogue = JSON.parse(readFileSync(environment.STORE_CATALOGUE ?? '', 'utf8'));
	const { shopOf } =
		environment.STORE_SCHEMA === 'drizzle'
			? await import('./drizzle-shop/app.ts')
			: await import('@examples/plain-shop');
	const server = await serve({ ...config, ...placement(environment), app: shopOf(catalogue) });
	await server.fleet.ready();
	return server;
});

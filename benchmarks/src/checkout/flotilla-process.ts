// One process of Flotilla's shop: all of it, or the service or the gateway that `STORE_SERVE` names.
import { setTimeout as sleep } from 'node:timers/promises';
import { bearerToken, credentials, gateway, jwt } from '@flotilla/gateway';
import { postgres } from '@flotilla/postgres';
import { smallShop } from '@shop/app';
import { Users } from '@shop/contracts';
import { tokenIssuer } from '@shop/users';
import { isFlotillaError } from 'flotilla';
import { main, run, staticRegistry } from 'flotilla/run';

const PAUSE_MS = 20;

await main(async ({ environment }) => {
	await using opened = new AsyncDisposableStack();
	const names = (environment.STORE_SERVE ?? '').split(',');
	const ports = new URLSearchParams((environment.STORE_PORTS ?? '').replaceAll(',', '&'));
	const addressOf = (service: string) => ({ host: '127.0.0.1', port: Number(ports.get(service)) });
	const services = ['users', 'products', 'orders', 'payments'];
	const serve = names.filter((name) => name !== 'gateway');
	const url = environment.STORE_DATABASE;
	const shop = smallShop({ checkout: environment.STORE_CHECKOUT === 'saga' ? 'saga' : 'events' });
	const fleet = opened.use(
		await run(shop, {
			serve,
			dataDir: environment.STORE_DATA ?? '',
			...(serve.length < services.length && {
				transport: {
					registry: staticRegistry(
						Object.fromEntries(services.map((service) => [service, [addressOf(service)]])),
					),
					token: environment.STORE_FLEET_TOKEN ?? '',
					...(serve[0] !== undefined && { listen: addressOf(serve[0]) }),
				},
			}),
			...(url !== undefined && {
				databases: postgres({ url, layout: 'schema' }),
			}),
			logLevel: 'warn',
		}),
	);
	if (names.includes('gateway')) {
		const users = fleet.client(Users);
		await whenReachable(() => users.prepareKeys());
		const principal = { subject: 'operator', issuer: tokenIssuer, scopes: ['operator'] };
		const auth = credentials(
			bearerToken({ token: environment.STORE_OPERATOR_TOKEN ?? '', principal }),
			jwt({ issuer: tokenIssuer, keys: () => users.keys(), scopes: ['user'] }),
		);
		opened.use(await gateway(fleet, { port: addressOf('gateway').port, auth }));
	}
	await fleet.ready();
	const close = opened.move();
	return { [Symbol.asyncDispose]: () => close.disposeAsync() };
});

/** Retries a call, because all processes start at the same time and this one is often the first. */
async function whenReachable(call: () => Promise<void>): Promise<void> {
	for (;;) {
		try {
			return await call();
		} catch (error) {
			if (!isFlotillaError(error, 'FLOTILLA_UNAVAILABLE')) throw error;
			await sleep(PAUSE_MS);
		}
	}
}

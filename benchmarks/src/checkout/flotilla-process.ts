// One process of Flotilla's shop: all of it, or the service or the gateway that `STORE_SERVE` names.
import { setTimeout as sleep } from 'node:timers/promises';
import { bearerToken, credentials, jwt, type Verifier } from '@flotilla/gateway';
import { postgres } from '@flotilla/postgres';
import { serve } from '@flotilla/server';
import { smallShop } from '@shop/app';
import { Users } from '@shop/contracts';
import { tokenIssuer } from '@shop/users';
import { isFlotillaError } from 'flotilla';
import { type Fleet, main, staticRegistry } from 'flotilla/run';

const DELAY_MS = 20;

await main(async ({ environment }) => {
	const names = (environment.STORE_SERVE ?? '').split(',');
	const ports = new URLSearchParams((environment.STORE_PORTS ?? '').replaceAll(',', '&'));
	const addressOf = (service: string) => ({ host: '127.0.0.1', port: Number(ports.get(service)) });
	const services = ['users', 'products', 'orders', 'payments'];
	const own = names.filter((name) => name !== 'gateway');
	const url = environment.STORE_DATABASE;
	const server = await serve({
		app: smallShop({ checkout: environment.STORE_CHECKOUT === 'saga' ? 'saga' : 'events' }),
		dataDir: environment.STORE_DATA,
		databases: url === undefined ? undefined : postgres({ url, layout: 'schema' }),
		logLevel: 'warn',
		port: addressOf('gateway').port,
		auth: { verifier: (fleet) => verifierOf(fleet, environment.STORE_OPERATOR_TOKEN ?? '') },
		...(own.length < services.length && {
			serve: own,
			transport: {
				registry: staticRegistry(
					Object.fromEntries(services.map((service) => [service, [addressOf(service)]])),
				),
				token: environment.STORE_FLEET_TOKEN,
				listen: own[0] === undefined ? undefined : addressOf(own[0]),
			},
		}),
	});
	await server.fleet.ready();
	return server;
});

async function verifierOf(fleet: Fleet, token: string): Promise<Verifier> {
	const users = fleet.client(Users);
	await whenReachable(() => users.prepareKeys());
	const principal = { subject: 'operator', issuer: tokenIssuer, scopes: ['operator'] };
	return credentials(
		bearerToken({ token, principal }),
		jwt({ issuer: tokenIssuer, keys: () => users.keys(), scopes: ['user'] }),
	);
}

/** Retries a call, because all processes start at the same time and this one is often the first. */
async function whenReachable(call: () => Promise<void>): Promise<void> {
	for (;;) {
		try {
			return await call();
		} catch (error) {
			if (!isFlotillaError(error, 'FLOTILLA_UNAVAILABLE')) throw error;
			await sleep(DELAY_MS);
		}
	}
}

// One process of the full shop.
import { setTimeout as sleep } from 'node:timers/promises';
import { bearerToken, credentials, jwt, type Verifier } from '@flotilla/gateway';
import { serve } from '@flotilla/server';
import { smallShop } from '@shop/app';
import { Users } from '@shop/contracts';
import { tokenIssuer } from '@shop/users';
import { isFlotillaError } from 'flotilla';
import { type Fleet, main } from 'flotilla/run';
import { placement } from './placement.ts';

const DELAY_MS = 20;

await main(async ({ environment }) => {
	const server = await serve({
		...placement(environment),
		app: smallShop({ checkout: environment.STORE_CHECKOUT === 'saga' ? 'saga' : 'events' }),
		auth: { verifier: (fleet) => verifierOf(fleet, environment.STORE_OPERATOR_TOKEN ?? '') },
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
		jwt({
			issuer: tokenIssuer,
			audience: tokenIssuer,
			keys: () => users.keys(),
			tenants: [],
			scopes: ['user'],
		}),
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

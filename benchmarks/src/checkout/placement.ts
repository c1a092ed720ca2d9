import { postgres } from '@flotilla/postgres';
import type { Config } from '@flotilla/server';
import { staticRegistry } from 'flotilla/run';
import { services } from './shop-kind.ts';

/** Configures one process of a shop on Flotilla: all of it, or the service or the gateway that `STORE_SERVE` names. */
export function placement(environment: Readonly<Record<string, string | undefined>>): Config {
	const ports = new URLSearchParams((environment.STORE_PORTS ?? '').replaceAll(',', '&'));
	const addressOf = (service: string) => ({ host: '127.0.0.1', port: Number(ports.get(service)) });
	const own = (environment.STORE_SERVE ?? '').split(',').filter((name) => name !== 'gateway');
	const url = environment.STORE_DATABASE;
	return {
		dataDir: environment.STORE_DATA,
		databases: url === undefined ? undefined : postgres({ url, layout: 'schema' }),
		logLevel: 'warn',
		port: addressOf('gateway').port,
		// The customers sign in once for the whole run.
		limits: { accessTokenTtlMs: 43_200_000 },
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
	};
}

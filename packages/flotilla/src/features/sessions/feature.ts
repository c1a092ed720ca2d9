import { feature } from '../../service/feature.ts';
import { loggerOf } from '../../service/running-service.ts';
import type { Feature } from '../../service/uses.ts';
import { requireDatabase } from '../../work/calling-context.ts';
import { sessionMigrations } from './migrations.ts';
import type { SessionOptions, Sessions } from './sessions.ts';
import { StoredSessions } from './stored-sessions.ts';

/** The member that `sessions` adds to the environment. */
export interface SessionsEnvironment {
	/**
	 * The sessions of users that this service signs in, with signed tokens: `const signedIn = sessions({ issuer: 'shop' })`.
	 *
	 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: the service has no database.
	 */
	sessions(options: SessionOptions): Sessions;
}

/**
 * Adds `sessions` to a service, and its tables to the service's database.
 *
 * @example
 * service(Users, { migrations, uses: [sessions] }, ({ tx, sessions }) => …);
 */
export const sessions: Feature<{ readonly environment: SessionsEnvironment }> = feature({
	name: 'sessions',
	migrations: sessionMigrations,
	create: ({ units, host, telemetry, limits }) => ({
		environmentOf: ({ contract: { name } }): SessionsEnvironment => ({
			sessions(options) {
				requireDatabase(units.get(name), name);
				return new StoredSessions(options, { host, limits, log: loggerOf(telemetry, name) });
			},
		}),
	}),
});

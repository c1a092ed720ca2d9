import { FlotillaError } from '../../errors/flotilla-error.ts';
import { nearest } from '../../errors/nearest.ts';

/** The bounds of the calls to one service in other processes. */
export interface Policy {
	/** The most calls in progress; further ones fail with `FLOTILLA_OVERLOADED`. By default the limit `callsPerService`. */
	readonly concurrency: number;
	/**
	 * The time after which a call without a response is also sent to another instance, under the same idempotency
	 * key. The first response wins. By default the limit `queryHedgeMs` for queries, and for commands only if their instance
	 * has stalled (`instanceStallMs`): the handlers of both instances may do their work outside of the database.
	 */
	readonly attemptTimeoutMs?: number;
}

const BOUNDS: readonly string[] = ['concurrency', 'attemptTimeoutMs'] satisfies (keyof Policy)[];

/** Eleven days. No timer waits much longer. */
export const BOUND_MAX = 1_000_000_000;

/**
 * Checks the policies of a process before it starts.
 *
 * @param services The names of all services of the app.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`
 */
export function checkPolicies(
	policies: Readonly<Record<string, Partial<Policy>>>,
	services: readonly string[],
): void {
	for (const [service, policy] of Object.entries(policies)) {
		if (!services.includes(service)) {
			const message = `'policies' names '${service}', which the app lacks. Did you mean '${nearest(service, services)}'?`;
			throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
		}
		for (const [name, value] of Object.entries(policy)) {
			if (!BOUNDS.includes(name)) {
				const message = `'policies.${service}' has no '${name}'. Did you mean '${nearest(name, BOUNDS)}'?`;
				throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
			}
			if (Number.isSafeInteger(value) && value > 0 && value <= BOUND_MAX) continue;
			const message = `'policies.${service}.${name}' is ${value}, but must be a whole number from 1 to ${BOUND_MAX}.`;
			throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
		}
	}
}

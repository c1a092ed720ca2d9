import { FlotillaError, type Principal } from 'flotilla';

/** Returns the id of the user. The gateway requires one; other services must pass it on. */
export function userOf(principal: Principal | undefined): string {
	if (principal === undefined) {
		throw new FlotillaError('FLOTILLA_UNAUTHENTICATED', 'This operation is for a customer.');
	}
	return principal.subject;
}

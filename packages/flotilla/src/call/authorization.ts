import type { Principal } from '../context/principal.ts';
import type { Operation } from '../contract/compile-operations.ts';
import { missingScope } from '../contract/scopes.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';

/**
 * The reason why a user may not call an operation; `undefined` if they may. It is checked where the operation
 * runs: the contract there may be newer than that of the gateway.
 */
export function authorizationError(
	{ address, auth = 'public' }: Operation,
	principal: Principal | undefined,
): FlotillaError | undefined {
	if (auth === 'public') return undefined;
	const details = { operation: address };
	if (principal === undefined) {
		const message = `${address} requires the scope '${auth}', but the caller is anonymous.`;
		return new FlotillaError('FLOTILLA_UNAUTHENTICATED', message, { details });
	}
	const missing = missingScope(auth, principal.scopes);
	if (missing === undefined) return undefined;
	const message = `The principal lacks the scope '${missing}', which ${address} requires.`;
	return new FlotillaError('FLOTILLA_FORBIDDEN', message, { details });
}

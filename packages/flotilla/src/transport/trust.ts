import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Address, TlsOptions } from '../host/network.ts';
import { checkTokens, type Tokens } from '../host/secrets.ts';
import type { Mesh } from './mesh.ts';

/** The credentials with which two instances authenticate. */
export interface Trust {
	readonly token?: Tokens | undefined;
	readonly tls?: TlsOptions | undefined;
	/** Replaces `tls`. */
	readonly mesh?: Mesh | undefined;
}

/**
 * Rejects connections that do not authenticate, also on one machine: its other users reach every port. Both
 * sides must prove a fleet token or show a certificate of the fleet's authority.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`
 */
export function checkTrust({ host, port }: Address, trust: Trust): void {
	checkTokens('The fleet token', trust.token);
	if (hasCredentials(trust)) return;
	throw new FlotillaError(
		'FLOTILLA_CONFIGURATION',
		`Connections at ${host}:${port} need a fleet token or mutual TLS: set \`transport.token\`.`,
	);
}

/** Whether both sides of a connection can authenticate each other. */
export function hasCredentials({ token, tls, mesh }: Trust): boolean {
	return token !== undefined || tls?.authority !== undefined || mesh !== undefined;
}

/** Whether only this machine can reach the address. */
export function isLoopback({ host }: Pick<Address, 'host'>): boolean {
	return /^(?:localhost|127(?:\.\d{1,3}){3}|::1|\[::1\])$/i.test(host);
}

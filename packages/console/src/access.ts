import {
	bearerToken,
	credentials,
	granting,
	loopback,
	type Verified,
	type Verifier,
} from '@flotilla/gateway';
import { adminClient, CredentialsAdmin, describeFailure } from 'flotilla/admin';
import { limits } from './limits.ts';
import type { ConsoleOptions } from './options.ts';
import { connectTo, processesOn } from './processes.ts';

const ROLES = ['viewer', 'operator'];

const operator = (subject: string) => ({ subject, issuer: 'console', scopes: ROLES });

/** Combines all ways to sign in. The console's own token comes first, because it must work while the app is down. */
export function consoleVerifier(options: ConsoleOptions, token: string): Verifier {
	const isDevelopment = options.isDevelopment && process.env.NODE_ENV !== 'production';
	return credentials(
		bearerToken({ token, principal: operator('console-token') }),
		granting(
			{ tenants: 'all', scopes: 'all' },
			lettingOperatorsView(options.auth ?? appVerifier(options)),
		),
		...(isDevelopment ? [loopback({ principal: operator('developer') })] : []),
	);
}

/** Asks a gateway of the app. Its scopes need a prefix: an `operator` of the app may be one of a single tenant. */
function appVerifier({ dataDirectories, remote }: ConsoleOptions): Verifier {
	const verify: Verifier = async (token) => {
		const app = connectTo(await processesOn(dataDirectories()), remote, { forward: false });
		if (app === undefined) return undefined;
		const { items, failures, isComplete } = await adminClient(CredentialsAdmin, app).verify({
			token,
		});
		const [principal] = items;
		if (principal === undefined && !isComplete)
			throw new Error(failures.map(describeFailure).join(' '));
		const scopes = ROLES.filter((role) => principal?.scopes.includes(`console:${role}`));
		return principal && { ...principal, scopes };
	};
	let inFlight = 0;
	return async (token) => {
		if (inFlight >= limits.verificationsInFlight)
			throw new Error('Too many tokens wait for the app.');
		inFlight++;
		return verify(token).finally(() => inFlight--);
	};
}

/** An operation needs exactly one scope, so each operator gets `viewer` too. */
function lettingOperatorsView(verify: Verifier): Verifier {
	const { apiKey, guest, certificate } = verify;
	const widen = (principal: Verified | undefined): Verified | undefined =>
		principal?.scopes.includes('operator') ? { ...principal, scopes: ROLES } : principal;
	const others: Pick<Verifier, keyof Verifier> = {
		...verify,
		...(apiKey && { apiKey: async (digest, request) => widen(await apiKey(digest, request)) }),
		...(guest && { guest: (request) => widen(guest(request)) }),
		...(certificate && {
			certificate: {
				...certificate,
				clientOf: (socket) => {
					const client = certificate.clientOf(socket);
					return client && { principal: widen(client.principal) };
				},
			},
		}),
	};
	return Object.assign(
		async (...given: Parameters<Verifier>) => widen(await verify(...given)),
		others,
	);
}

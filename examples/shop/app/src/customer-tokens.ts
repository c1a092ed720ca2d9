import { jwt, type Verifier } from '@flotilla/gateway';
import { Users } from '@shop/contracts';
import { tokenIssuer } from '@shop/users';
import type { Fleet } from 'flotilla/run';

/** Verifies the tokens that users signs. They cannot be tokens of operators. */
export async function customerTokens(fleet: Fleet): Promise<Verifier> {
	const users = fleet.client(Users);
	// The first token triggers this, so the gateway may start before users.
	const keys = async () => {
		// Without a key, a forged token would get a 503 instead of a 401.
		await users.prepareKeys();
		return users.keys();
	};
	return jwt({ issuer: tokenIssuer, audience: tokenIssuer, keys, tenants: [], scopes: ['user'] });
}

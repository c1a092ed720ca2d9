import { bearerToken, credentials, jwt } from '@flotilla/gateway';
import type { Config } from '@flotilla/server';
import { issuer, Users } from './src/contracts.ts';

const operator = { subject: 'operator', issuer, scopes: ['operator'] };

export default {
	app: './src/app.ts',
	// Customers sign in again after 12 hours. The full shop renews short-lived tokens instead.
	limits: { accessTokenTtlMs: 43_200_000 },
	auth: {
		verifier: (fleet) => {
			const keys = () => fleet.client(Users).prepareKeys();
			const customers = jwt({ issuer, audience: issuer, keys, tenants: [], scopes: ['user'] });
			const token = process.env.STORE_OPERATOR_TOKEN;
			if (token === undefined) return customers;
			return credentials(bearerToken({ token, principal: operator }), customers);
		},
	},
} satisfies Config;

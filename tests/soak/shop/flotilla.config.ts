import { bearerToken, credentials } from '@flotilla/gateway';
import type { Fleet } from 'flotilla/run';
import lock from '../../../examples/shop/app/contracts.lock.json' with { type: 'json' };
import { customerTokens } from '../../../examples/shop/app/src/customer-tokens.ts';
import { links } from '../../../examples/shop/app/src/links.ts';

const token = process.env.SOAK_OPERATOR_TOKEN ?? '';
const principal = { subject: 'operator', issuer: 'shop', scopes: ['operator'] };

export default {
	auth: {
		verifier: async (fleet: Fleet) =>
			credentials(bearerToken({ token, principal }), await customerTokens(fleet)),
	},
	graphql: { links },
	grpc: { lock },
};

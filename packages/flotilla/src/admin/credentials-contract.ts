import { z } from 'zod';
import type { Principal } from '../context/principal.ts';
import { type AdminContract, type AdminOperation, adminContract } from './contract.ts';
import { PrincipalSchema } from './schemas.ts';

/**
 * The admin operation behind the sign-in of the console. The gateways of `serve()` have it. Call it with `forward: false`,
 * or every process gets the token.
 */
export const CredentialsAdmin: AdminContract<{
	scope: 'app';
	queries: { verify: AdminOperation<{ readonly token: string }, Principal> };
}> = adminContract('credentials', {
	scope: 'app',
	queries: {
		verify: {
			description: 'Show the principal of a bearer token, if the gateway accepts it.',
			input: z.object({ token: z.string().min(1) }),
			output: PrincipalSchema,
		},
	},
});

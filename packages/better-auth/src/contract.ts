/**
 * The operations through which a gateway reaches Better Auth. It loads neither of them.
 *
 * @module
 */

import { z } from 'zod';

/** The head and the body of a request or a response. */
export interface HttpMessage {
	readonly headers: readonly { readonly name: string; readonly value: string }[];
	readonly body: string;
}

/** An internal command without a recorded response, which could contain a token. */
export interface AuthCommand<Input, Output> {
	readonly description: string;
	readonly input: z.ZodType<Input, Input>;
	readonly output: z.ZodType<Output, Output>;
	readonly idempotent: true;
}

/** The commands that a contract needs for `authRoutes` and `authVerifier`. */
export type AuthCommands = {
	readonly authRequest: AuthCommand<
		HttpMessage & { readonly method: string; readonly url: string; readonly address: string },
		HttpMessage & { readonly status: number }
	>;
	readonly authSession: AuthCommand<
		{ readonly token: string },
		{ readonly session?: { readonly userId: string; readonly expiresAtMs: number } | undefined }
	>;
	readonly authOrganization: AuthCommand<
		{ readonly name: string },
		{ readonly id?: string | undefined }
	>;
	readonly authRoles: AuthCommand<
		{ readonly userId: string; readonly organizationId: string },
		{ readonly roles?: readonly string[] | undefined }
	>;
};

const message = {
	headers: z.array(z.object({ name: z.string(), value: z.string() })),
	body: z.string(),
};

/**
 * Spread these into the commands of the service that uses `betterAuth`. No client outside of the app can call them.
 *
 * @example
 * const Identity = contract('identity', { version: 1, commands: { ...authCommands } });
 */
export const authCommands: AuthCommands = {
	authRequest: {
		description: 'Serve an HTTP request with Better Auth.',
		input: z.object({ ...message, method: z.string(), url: z.string(), address: z.string() }),
		output: z.object({ ...message, status: z.int() }),
		idempotent: true,
	},
	// Better Auth deletes a session that it finds expired, so this is no query.
	authSession: {
		description: 'Find the session of a signed token.',
		input: z.object({ token: z.string() }),
		output: z.object({
			session: z.object({ userId: z.string(), expiresAtMs: z.int() }).optional(),
		}),
		idempotent: true,
	},
	authOrganization: {
		description: 'Find an organization by its id or its slug.',
		input: z.object({ name: z.string() }),
		output: z.object({ id: z.string().optional() }),
		idempotent: true,
	},
	authRoles: {
		description: 'List the roles of a member.',
		input: z.object({ userId: z.string(), organizationId: z.string() }),
		output: z.object({ roles: z.array(z.string()).optional() }),
		idempotent: true,
	},
};

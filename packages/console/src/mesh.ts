import { z } from 'zod';

const pair = { from: z.string(), to: z.string() };

/** The state of a mesh, as its control plane tells it. */
export const Mesh = z.object({
	domain: z.string(),
	revision: z.number(),
	enforce: z.boolean(),
	policyError: z.string().nullable().describe('The reason why the last policy was refused.'),
	services: z.array(z.string()),
	allow: z.array(
		z.object({
			...pair,
			operations: z.array(z.string()).optional(),
			events: z.boolean().optional(),
		}),
	),
	calls: z.array(
		z.object({ ...pair, allowed: z.number(), denied: z.number(), wouldDeny: z.number() }),
	),
	authorities: z.array(z.object({ id: z.string(), expiresAtMs: z.number(), signs: z.boolean() })),
	processes: z.array(
		z.object({
			name: z.string(),
			services: z.array(z.string()),
			revision: z.number(),
			authority: z.string(),
			issuedAtMs: z.number(),
			expiresAtMs: z.number(),
			silentMs: z.number(),
			nack: z
				.string()
				.nullable()
				.describe('The reason why an xDS client refused its configuration.'),
		}),
	),
});

/**
 * The admin operations of a mesh. Nothing here needs Node.
 *
 * @module
 */

import { adminContract } from 'flotilla/admin';
import { z } from 'zod';
import type { MeshStatus } from './control/messages.ts';

export type { MeshStatus };

const names = z.array(z.string()).readonly();
const pair = { from: z.string(), to: z.string() };

/** The schema of a `MeshStatus`. */
export const MeshStatusSchema: z.ZodType<MeshStatus, MeshStatus> = z.object({
	domain: z.string(),
	revision: z.number(),
	enforce: z.boolean(),
	policyError: z.string().nullable().describe('Why the last policy was rejected.'),
	services: names,
	allow: z.array(
		z.object({
			...pair,
			operations: names.exactOptional(),
			events: z.literal(true).exactOptional(),
			vouches: z.literal(true).exactOptional(),
		}),
	),
	calls: z.array(
		z.object({ ...pair, allowed: z.number(), denied: z.number(), wouldDeny: z.number() }),
	),
	authorities: z.array(z.object({ id: z.string(), expiresAtMs: z.number(), signs: z.boolean() })),
	processes: z.array(
		z.object({
			name: z.string(),
			services: names,
			revision: z.number(),
			authority: z.string(),
			issuedAtMs: z.number(),
			expiresAtMs: z.number(),
			origin: z.string().exactOptional().describe('Its sponsor or its pod.'),
			silentMs: z.number(),
			nack: z.string().nullable().describe('Why an xDS client rejected its configuration.'),
		}),
	),
});

const status = {
	description: 'Show the rules, calls and certificates of the mesh.',
	input: z.object({}),
	output: MeshStatusSchema,
};

/** The admin operations of every process in a mesh, and of its control plane. */
export const MeshAdmin = adminContract('mesh', { scope: 'app', queries: { status } });

/** The admin operations that only the control plane has. */
export const MeshControlAdmin = adminContract('mesh-control', {
	scope: 'app',
	commands: {
		token: {
			description: 'Create a token with which one process can join, within 10 minutes.',
			input: z.object({ services: z.array(z.string()).describe('The services that it may run.') }),
			output: z.object({ token: z.string() }),
		},
		rotate: { ...status, description: 'Start to replace the certificate authority.' },
		remove: {
			description: 'Remove a process from the registry, and stop renewing its certificate.',
			input: z.object({ process: z.string() }),
			output: MeshStatusSchema,
		},
	},
});

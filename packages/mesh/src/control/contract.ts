import { contract, stream } from 'flotilla';
import { z } from 'zod';
import { memberScope as auth } from '../identity/certified-clients.ts';
import { meshLimits } from '../limits.ts';
import { Policy, ReleaseName, ServiceName } from '../policy/schemas.ts';

const Count = z.int().min(0);
const Port = z.int().min(1).max(65_535);
const Id = z.string().max(16);
const publicKey = z.string().max(500);
const certificate = z.string();

const Instance = z.object({
	serves: z
		.array(z.string().regex(/^[a-z0-9-]{1,40}(?:@\d{1,9})?$/))
		.max(4 * meshLimits.servicesOfProcess),
	host: z.union([z.ipv4(), z.ipv6()]),
	port: Port.optional(),
	httpsPort: Port.optional(),
	release: ReleaseName.optional(),
	zone: z.string().max(63).optional(),
	weight: z.number().positive().max(1_000_000).optional(),
});

const Snapshot = z.object({
	revision: Count,
	policy: Policy,
	authorities: z.array(certificate),
	instances: z.array(Instance),
});

const Calls = z.object({
	from: ServiceName,
	to: ServiceName,
	allowed: Count,
	denied: Count,
	wouldDeny: Count,
});

const Report = z.object({
	revision: Count,
	trusts: z.array(Id).max(2),
	authority: Id,
	issuedAtMs: Count,
	expiresAtMs: Count,
	meshTimeMs: z.number(),
	instance: Instance.nullable(),
	calls: z.array(Calls).max(meshLimits.countedPairs),
	nack: z.string().max(meshLimits.nackLength).nullable(),
});

const command = { idempotent: true, timeoutMs: meshLimits.reportMs } as const;

/** The control plane on the wire. `messages.ts` explains the fields. */
export const Control = contract('mesh', {
	version: 1,
	queries: {
		follow: { output: stream(Snapshot.partial()), http: 'GET /snapshots', auth },
		status: { output: z.record(z.string(), z.json()), http: 'GET /status', auth },
	},
	commands: {
		join: {
			...command,
			input: z.object({ token: z.string().max(8_192), publicKey }),
			output: z.object({ certificate, snapshot: Snapshot }),
			http: 'POST /joins',
			auth: 'public',
		},
		renew: {
			...command,
			input: z.object({ publicKey }),
			output: z.object({ certificate }),
			http: 'POST /renewals',
			auth,
		},
		delegate: {
			...command,
			input: z.object({ services: z.array(ServiceName).max(meshLimits.servicesOfProcess) }),
			output: z.object({ token: z.string() }),
			http: 'POST /delegations',
			auth,
		},
		report: {
			...command,
			input: Report,
			output: z.object({ mustRenew: z.boolean(), meshTimeMs: z.number().nullable() }),
			http: 'POST /reports',
			auth,
		},
	},
});

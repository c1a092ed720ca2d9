import { z } from 'zod';
import { type AdminContract, type AdminOperation, adminContract } from '../../admin/contract.ts';
import { NoInput, objectOf, type SchemaOf } from '../../admin/schemas.ts';

/** A lock that is held, or an election. */
export interface LockStatus {
	readonly name: string;
	/** Absent for one of all tenants. */
	readonly tenant?: string | undefined;
	/** `lock` or `election`. */
	readonly kind: string;
	readonly holder: { readonly instance: string; readonly token: number; readonly ttlMs: number };
	/** In the order of their turns. */
	readonly waiters: readonly { readonly instance: string }[];
}

/** The schema of a `LockStatus`. */
export const LockStatus: SchemaOf<LockStatus> = objectOf<LockStatus>({
	name: z.string(),
	tenant: z.string().optional(),
	kind: z.string(),
	holder: z.object({ instance: z.string(), token: z.number(), ttlMs: z.number() }),
	waiters: z.array(z.object({ instance: z.string() })),
});

/** The admin operations for locks and elections. */
export const LocksAdmin: AdminContract<{
	scope: 'service';
	queries: { list: AdminOperation<NoInput, LockStatus> };
}> = adminContract('locks', {
	scope: 'service',
	queries: {
		list: {
			description: 'List the locks and elections, with their holders and waiters.',
			input: NoInput,
			output: LockStatus,
		},
	},
});

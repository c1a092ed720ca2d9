import { z } from 'zod';
import { type AdminContract, type AdminOperation, adminContract } from './contract.ts';
import { NoInput, objectOf } from './schemas.ts';

/** A background task that one instance runs for all instances of a service. */
export interface LeaseStatus {
	/** Such as `delivery` or `jobs`. */
	readonly name: string;
	/** The instance that holds the lease. */
	readonly instance: string;
	readonly ttlMs: number;
}

/** The admin operations for the leases of background tasks. */
export const LeasesAdmin: AdminContract<{
	scope: 'service';
	queries: { list: AdminOperation<NoInput, LeaseStatus> };
}> = adminContract('leases', {
	scope: 'service',
	queries: {
		list: {
			description: 'List the background tasks that run in only one instance, with that instance.',
			input: NoInput,
			output: objectOf<LeaseStatus>({ name: z.string(), instance: z.string(), ttlMs: z.number() }),
		},
	},
});

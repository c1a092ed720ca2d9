import { z } from 'zod';
import type { JsonSchema } from '../contract/schema.ts';
import {
	type AdminContract,
	type AdminOperation,
	type AdminScope,
	adminContract,
} from './contract.ts';
import { objectOf } from './schemas.ts';

/** An admin operation, as a process describes it. */
export interface OperationDescription {
	/** The name of its contract: `jobs`. */
	readonly contract: string;
	/** `list` */
	readonly name: string;
	readonly description: string;
	readonly kind: 'query' | 'command';
	readonly scope: AdminScope;
	readonly requiresService: boolean;
	readonly input: JsonSchema;
	/** The schema of one item. */
	readonly output: JsonSchema;
}

/** The operator API describes itself. */
export const OperationsAdmin: AdminContract<{
	scope: 'process';
	queries: {
		list: AdminOperation<{ readonly contract?: string | undefined }, OperationDescription>;
	};
}> = adminContract('operations', {
	scope: 'process',
	queries: {
		list: {
			description: 'List the admin operations of each process, with their JSON Schemas.',
			input: z.object({ contract: z.string().optional().describe('Only those of this contract.') }),
			output: objectOf<OperationDescription>({
				contract: z.string(),
				name: z.string(),
				description: z.string(),
				kind: z.enum(['query', 'command']),
				scope: z.enum(['service', 'process', 'app']),
				requiresService: z.boolean(),
				input: z.looseObject({}),
				output: z.looseObject({}),
			}),
		},
	},
});

import { z } from 'zod';
import { type AdminContract, type AdminOperation, adminContract } from '../../admin/contract.ts';
import { ById, objectOf, PrincipalSchema, type SchemaOf } from '../../admin/schemas.ts';
import type { Principal } from '../../context/principal.ts';

/** A saga. Times are milliseconds since 1970. */
export interface SagaSummary {
	readonly id: string;
	/** `orders@1/checkOut` */
	readonly command: string;
	/** `running`, `waiting`, `retrying`, `compensating`, `failed`, `completed`, `compensated`, or the code of a declared error. */
	readonly state: string;
	/** False once it has ended. */
	readonly isOpen: boolean;
	readonly wakeAtMs?: number | undefined;
	/** The number of failed attempts. */
	readonly attempts: number;
	/** The last error; empty if there was none. */
	readonly error: string;
	readonly beganAtMs: number;
	readonly changedAtMs: number;
}

/** An entry in the journal of a saga. */
export interface SagaStepDetails {
	readonly name: string;
	readonly state: string;
	readonly atMs: number;
	readonly result?: unknown;
}

/** A saga with its journal, and with the data that may be personal. */
export interface SagaDetails extends SagaSummary {
	readonly input?: unknown;
	readonly principal?: Principal | undefined;
	readonly traceId: string;
	readonly steps: readonly SagaStepDetails[];
}

/** Selects sagas. */
export interface SagaFilter {
	/** Only the sagas that have not ended (true), or only the ended ones (false). */
	readonly open?: boolean | undefined;
	/** Only the open sagas that are failed or being retried (true), or only the others (false). */
	readonly failing?: boolean | undefined;
}

const summary = {
	id: z.string(),
	command: z.string(),
	state: z.string(),
	isOpen: z.boolean(),
	wakeAtMs: z.number().optional(),
	attempts: z.int(),
	error: z.string(),
	beganAtMs: z.number(),
	changedAtMs: z.number(),
};

/** The schema of a `SagaSummary`. */
export const SagaSummary: SchemaOf<SagaSummary> = objectOf<SagaSummary>(summary);

const SagaDetails = objectOf<SagaDetails>({
	...summary,
	input: z.unknown().optional(),
	principal: PrincipalSchema.optional(),
	traceId: z.string(),
	steps: z.array(
		objectOf<SagaStepDetails>({
			name: z.string(),
			state: z.string(),
			atMs: z.number(),
			result: z.unknown().optional(),
		}),
	),
});

/** The admin operations behind `flotilla sagas`. */
export const SagasAdmin: AdminContract<{
	scope: 'service';
	queries: {
		list: AdminOperation<SagaFilter, SagaSummary>;
		show: AdminOperation<ById, SagaDetails>;
	};
	commands: {
		retry: AdminOperation<ById, SagaDetails>;
		compensate: AdminOperation<ById, SagaDetails>;
	};
}> = adminContract('sagas', {
	scope: 'service',
	queries: {
		list: {
			description: 'List the sagas, newest first.',
			input: objectOf<SagaFilter>({
				open: z.boolean().optional().describe('Whether the saga has not ended yet.'),
				failing: z
					.boolean()
					.optional()
					.describe('Whether the saga has failed or is being retried.'),
			}),
			output: SagaSummary,
		},
		show: {
			description: 'Show a saga with its input and steps.',
			input: ById,
			output: SagaDetails,
		},
	},
	commands: {
		retry: {
			description: 'Retry a failed saga now.',
			input: ById,
			output: SagaDetails,
		},
		compensate: {
			description: 'Stop a saga and compensate its completed steps.',
			input: ById,
			output: SagaDetails,
		},
	},
});

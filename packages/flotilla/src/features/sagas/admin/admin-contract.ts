import { z } from 'zod';
import { type BulkApply, type BulkSelect, bulkOperations } from '../../../admin/bulk-contract.ts';
import { type AdminContract, type AdminOperation, adminContract } from '../../../admin/contract.ts';
import { filterText, type QueueFilter, queueFilterFields } from '../../../admin/queue-filter.ts';
import { ById, objectOf, PrincipalSchema, type SchemaOf } from '../../../admin/schemas.ts';
import type { Principal } from '../../../context/principal.ts';

const sagaStates = [
	'running',
	'waiting',
	'retrying',
	'compensating',
	'failed',
	'expected',
	'completed',
	'rejected',
	'compensated',
	'terminated',
] as const;

/** A saga. Times are milliseconds since 1970. */
export interface SagaSummary {
	/** With the tenant to which it belongs: `order-1@tenant=acme`. */
	readonly id: string;
	/** The tenant for which it runs. */
	readonly tenant?: string | undefined;
	/** `orders@1/checkOut` */
	readonly command: string;
	/**
	 * While it is open: `running`; `waiting` for a time, a signal or a child; `retrying`; `compensating`; `failed`, which
	 * waits for an operator; `expected`, which has signals but has not begun.
	 *
	 * At its end: `completed`; `rejected` with a declared error, or `compensated` for another reason, both after its
	 * compensations; `terminated` without them.
	 */
	readonly state: (typeof sagaStates)[number];
	/** Why it does not complete: the code of its declared error, or a sentence. */
	readonly reason?: string | undefined;
	/** If it is `rejected`: the code of the declared error of its last rejected step, unless its journal is encrypted. */
	readonly stepError?: string | undefined;
	/** False once it has ended. */
	readonly isOpen: boolean;
	/** When it resumes by itself; 0 if at once. Absent while it runs or waits without a timeout, and once it has failed or ended. */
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
	/** Empty for a saga that has not begun. */
	readonly traceId: string;
	readonly steps: readonly SagaStepDetails[];
}

/** Selects sagas. The key of a saga is its id. */
export interface SagaFilter extends QueueFilter {
	/** The beginning of the id. */
	readonly idPrefix?: string | undefined;
	readonly state?: SagaSummary['state'] | undefined;
	/** Only the sagas that have not ended (true), or only the ended ones (false). */
	readonly open?: boolean | undefined;
	/** Only the open sagas that are failed or being retried (true), or only the others (false). */
	readonly failing?: boolean | undefined;
}

/** The schema of a `SagaFilter`. */
export const SagaFilter: SchemaOf<SagaFilter> = objectOf<SagaFilter>({
	...queueFilterFields,
	idPrefix: filterText.describe('The beginning of the id.'),
	state: z.enum(sagaStates).optional(),
	open: z.boolean().optional().describe('Whether the saga has not ended yet.'),
	failing: z.boolean().optional().describe('Whether the saga has failed or is being retried.'),
});

/** An unfinished saga with all that a replay needs, including data that may be personal. */
export interface SagaJournal {
	readonly id: string;
	readonly command: string;
	/** For `sagaChecker` of `flotilla/run`. Its format is internal. */
	readonly journal: string;
}

/** The changes that operators make to sagas. */
export type SagaAction = 'retry' | 'compensate' | 'terminate';

const bulk = bulkOperations('sagas', ['retry', 'compensate', 'terminate'], SagaFilter);

const summary = {
	id: z.string(),
	tenant: z.string().optional(),
	command: z.string(),
	state: z.enum(sagaStates),
	reason: z.string().optional(),
	stepError: z.string().optional(),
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
		journals: AdminOperation<object, SagaJournal>;
		select: BulkSelect<SagaAction, SagaFilter>;
	};
	commands: {
		retry: AdminOperation<ById, SagaDetails>;
		compensate: AdminOperation<ById, SagaDetails>;
		terminate: AdminOperation<ById, SagaDetails>;
		skip: AdminOperation<ById, SagaDetails>;
		apply: BulkApply<SagaAction, SagaFilter>;
	};
}> = adminContract('sagas', {
	scope: 'service',
	queries: {
		list: {
			description: 'List the sagas, newest first.',
			input: SagaFilter,
			output: SagaSummary,
		},
		show: {
			description: 'Show a saga with its input and steps.',
			input: ById,
			output: SagaDetails,
		},
		journals: {
			description: 'List the journals of the unfinished sagas, for `flotilla sagas check`.',
			input: z.object({}),
			output: objectOf<SagaJournal>({ id: z.string(), command: z.string(), journal: z.string() }),
		},
		select: bulk.select,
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
		terminate: {
			description: 'End a saga without compensation.',
			input: ById,
			output: SagaDetails,
		},
		skip: {
			description: 'Give up the compensation that keeps failing, and compensate the earlier steps.',
			input: ById,
			output: SagaDetails,
		},
		apply: bulk.apply,
	},
});

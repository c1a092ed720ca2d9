import { z } from 'zod';
import { type BulkApply, type BulkSelect, bulkOperations } from './bulk-contract.ts';
import { type AdminContract, type AdminOperation, adminContract } from './contract.ts';
import type { FailedWork, WorkKind } from './failed-work.ts';
import { NoInput, objectOf, type SchemaOf } from './schemas.ts';

/** The kinds of work in the order of a list. Those that can be numerous come last. */
export const workKinds: readonly WorkKind[] = ['projection', 'saga', 'event', 'connector', 'job'];

/** Selects failed work. */
export interface WorkFilter {
	readonly kind?: WorkKind | undefined;
	readonly state?: FailedWork['state'] | undefined;
	readonly id?: string | undefined;
}

/** Names one piece of work within a service. */
export type WorkId = Pick<FailedWork, 'kind' | 'id'>;

/** Failed work with the data that may be personal. */
export interface FailedWorkDetails extends FailedWork {
	/** The input of a job or saga, the data of an event, or the `headers` and the first 1,024 bytes of the `body` of a message. */
	readonly payload?: unknown;
	/** The trace of the call that has made a job, a saga or an event. Its attempts are in it. */
	readonly traceId?: string | undefined;
}

/** Selects the failed work of a bulk action. */
export interface WorkBulkFilter extends Pick<WorkFilter, 'state'> {
	readonly kind: WorkKind;
}

const kind = z.enum(workKinds);
const state = z.enum(['retrying', 'failed']);
const id = z.string().min(1);

const fields = {
	kind,
	id,
	name: z.string(),
	state,
	attempts: z.int(),
	error: z.string(),
	nextAttemptAtMs: z.number().optional(),
};

/** The schema of a `FailedWork`. */
export const FailedWorkSchema: SchemaOf<FailedWork> = objectOf<FailedWork>(fields);

const Details = objectOf<FailedWorkDetails>({
	...fields,
	payload: z.unknown().optional(),
	traceId: z.string().optional(),
});
const WorkId = objectOf<WorkId>({ kind, id });
const BulkFilter = objectOf<WorkBulkFilter>({ kind, state: state.optional() });
const bulk = bulkOperations('pieces of failed work', ['retry'], BulkFilter);

/**
 * The admin operations behind `flotilla work`. The `service` of a call or an item is the one whose database has the work:
 * for an event the emitter, for a job the service that enqueued it.
 *
 * `retry` and `discard` return the work as it was before, or nothing if there is no such failed work. They reject with
 * `FLOTILLA_WORK_STILL_FAILED` if they cannot resolve it.
 */
export const WorkAdmin: AdminContract<{
	scope: 'service';
	queries: {
		list: AdminOperation<WorkFilter, FailedWork>;
		show: AdminOperation<WorkId, FailedWorkDetails>;
		select: BulkSelect<'retry', WorkBulkFilter>;
		secrets: AdminOperation<NoInput, { readonly fields: readonly string[] }>;
	};
	commands: {
		retry: AdminOperation<WorkId, FailedWork>;
		apply: BulkApply<'retry', WorkBulkFilter>;
		discard: AdminOperation<WorkId, FailedWorkDetails>;
	};
}> = adminContract('work', {
	scope: 'service',
	queries: {
		list: {
			description: 'List the work whose last attempt has failed.',
			input: objectOf<WorkFilter>({
				kind: kind.optional(),
				state: state.optional(),
				id: id.optional(),
			}),
			output: FailedWorkSchema,
		},
		show: { description: 'Show failed work with its payload.', input: WorkId, output: Details },
		select: bulk.select,
		secrets: {
			description: 'List the names of the secret fields that a payload may have.',
			input: NoInput,
			output: objectOf<{ readonly fields: readonly string[] }>({ fields: z.array(z.string()) }),
		},
	},
	commands: {
		retry: {
			description: 'Retry one piece of failed work now.',
			requiresService: true,
			input: WorkId,
			output: FailedWorkSchema,
		},
		apply: bulk.apply,
		discard: {
			description: 'Give up a failed job, event or message.',
			requiresService: true,
			input: WorkId,
			output: Details,
		},
	},
});

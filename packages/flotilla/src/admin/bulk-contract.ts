import { z } from 'zod';
import type { AdminOperation } from './contract.ts';
import { adminLimits } from './limits.ts';
import { objectOf, type SchemaOf } from './schemas.ts';

/** An action on all items that match a filter. */
export interface BulkRequest<Action extends string = string, Filter = object> {
	readonly action: Action;
	readonly filter: Filter;
}

/** An item that a bulk action has selected. */
export interface BulkItem {
	readonly id: string;
	/** Distinguishes it from a later item with the same id. Milliseconds since 1970. */
	readonly createdAtMs?: number | undefined;
}

/** The part of a bulk action that one transaction carries out. */
export interface BulkBatch<Action extends string = string, Filter = object>
	extends BulkRequest<Action, Filter> {
	/** 1 to 100 items of one service. Those that no longer match the filter are skipped. */
	readonly items: readonly BulkItem[];
}

/** The result of a batch. */
export interface BulkResult {
	readonly changed: number;
	/** The number of messages that are still invalid, or of projections that need a rebuild. */
	readonly stillFailed: number;
}

/** The query that finds the items of a bulk action. */
export type BulkSelect<Action extends string, Filter> = AdminOperation<
	BulkRequest<Action, Filter>,
	BulkItem
>;

/** The command that changes one batch. */
export type BulkApply<Action extends string, Filter> = AdminOperation<
	BulkBatch<Action, Filter>,
	BulkResult
>;

const Item = objectOf<BulkItem>({ id: z.string().min(1), createdAtMs: z.number().optional() });

/** Defines the two operations that `selectInBulk` and `applyInBulk` call. @param noun Plural: `jobs`. */
export function bulkOperations<const Action extends string, Filter>(
	noun: string,
	actions: readonly Action[],
	filter: SchemaOf<Filter>,
): { readonly select: BulkSelect<Action, Filter>; readonly apply: BulkApply<Action, Filter> } {
	const request = { action: z.enum(actions), filter };
	return {
		select: {
			description: `List the ids of the ${noun} that a bulk action would change.`,
			input: objectOf<BulkRequest<Action, Filter>>(request),
			output: Item,
		},
		apply: {
			description: `Apply a bulk action to one batch of selected ${noun}.`,
			requiresService: true,
			input: objectOf<BulkBatch<Action, Filter>>({
				...request,
				items: z.array(Item).min(1).max(adminLimits.bulkBatchSize),
			}),
			output: objectOf<BulkResult>({ changed: z.int(), stillFailed: z.int() }),
		},
	};
}

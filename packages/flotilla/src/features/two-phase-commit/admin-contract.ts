import { z } from 'zod';
import { type AdminContract, type AdminOperation, adminContract } from '../../admin/contract.ts';
import { NoInput, objectOf, type SchemaOf } from '../../admin/schemas.ts';

/** A transaction that a service has prepared, and whose outcome it does not know yet. */
export interface TransactionInDoubt {
	readonly id: string;
	/** The service that decides. */
	readonly coordinator: string;
	readonly ageMs: number;
}

/** The result of a decision by an operator. */
export interface TransactionDecision extends TransactionInDoubt {
	/** `undecided`: the coordinator is still working on it, so nothing was changed. */
	readonly outcome: 'commit' | 'abort' | 'undecided';
	/** Whether the outcome is the operator's, because no coordinator responded. */
	readonly isForced: boolean;
}

const inDoubt = { id: z.string(), coordinator: z.string(), ageMs: z.number() };

/** The schema of a `TransactionInDoubt`. */
export const TransactionInDoubt: SchemaOf<TransactionInDoubt> =
	objectOf<TransactionInDoubt>(inDoubt);

/** The admin operations behind `flotilla transactions`. */
export const TransactionsAdmin: AdminContract<{
	scope: 'service';
	queries: { list: AdminOperation<NoInput, TransactionInDoubt> };
	commands: {
		decide: AdminOperation<{ id: string; outcome: 'commit' | 'abort' }, TransactionDecision>;
	};
}> = adminContract('transactions', {
	scope: 'service',
	queries: {
		list: {
			description: 'List the prepared transactions that wait for their coordinator.',
			input: NoInput,
			output: TransactionInDoubt,
		},
	},
	commands: {
		decide: {
			description:
				'End a transaction as its coordinator says, or with this outcome if it is unavailable.',
			input: z.object({ id: z.string(), outcome: z.enum(['commit', 'abort']) }),
			output: objectOf<TransactionDecision>({
				...inDoubt,
				outcome: z.enum(['commit', 'abort', 'undecided']),
				isForced: z.boolean(),
			}),
			// Longer than the wait for a coordinator that does not respond.
			timeoutMs: 45_000,
		},
	},
});

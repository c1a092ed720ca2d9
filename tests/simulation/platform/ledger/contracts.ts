import { contract } from 'flotilla';
import { z } from 'zod';

/** How long the lock of a book outlives its holder. */
export const TTL_MS = 2_000;

export const Ledger = contract('ledger', {
	version: 1,
	commands: {
		/** Locks the books one after the other, works on each, and gives each its next entry. */
		enter: {
			input: z.object({
				books: z.array(z.string()),
				workMs: z.number(),
				waitMs: z.number(),
				clerk: z.int(),
			}),
		},
	},
});

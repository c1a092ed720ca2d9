import { contract } from 'flotilla';
import { z } from 'zod';

export const Lists = contract('lists', {
	version: 1,
	queries: {
		read: {
			output: z.object({
				member: z.string(),
				items: z.array(z.string()),
				restores: z.int().optional(),
			}),
		},
	},
	commands: {
		/** Does nothing if the list has the item. */
		append: { input: z.object({ item: z.string() }), idempotent: true },
		/** Ends the first member, and copies its directory, or damages it once, before it starts again. */
		harm: {
			input: z.object({
				kind: z.enum([
					'flip a bit',
					'delete all files',
					'take a copy',
					'restore files',
					'restore volume',
				]),
			}),
			idempotent: true,
		},
	},
});

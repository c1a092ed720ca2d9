import { contract } from 'flotilla';
import { z } from 'zod';

export const Count = z.object({ key: z.string(), count: z.int() });

export const Tallies = contract('tallies', {
	version: 1,
	commands: {
		/** With `isRejected`, it throws after its writes. */
		add: {
			input: z.object({ key: z.string(), isRejected: z.boolean() }),
			output: Count,
			errors: { rejected: Count },
		},
		/** Counts new keys once each, in one transaction. */
		addNew: { input: z.object({ keys: z.array(z.string()) }) },
	},
	events: { added: { data: Count, key: 'key' } },
});

export const Mirror = contract('mirror', { version: 1 });

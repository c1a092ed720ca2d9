import { contract } from 'flotilla';
import { z } from 'zod';

/** The caller of `transfer` decides how long to wait. */
const change = { timeoutMs: 60_000 };

export const East = contract('east', { version: 1, commands: { change } });
export const West = contract('west', { version: 1, commands: { change } });

export const Teller = contract('teller', {
	version: 1,
	commands: {
		transfer: {
			input: z.object({ order: z.array(z.enum(['east', 'west'])), holdMs: z.int().optional() }),
		},
	},
});

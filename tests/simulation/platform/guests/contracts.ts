import { contract } from 'flotilla';
import { z } from 'zod';

const Guest = z.object({ name: z.string() });

/** Has no database. */
export const Guests = contract('guests', {
	version: 1,
	queries: {
		look: {
			output: z.object({ process: z.string(), present: z.array(z.string()), arrivals: z.int() }),
		},
	},
	commands: {
		arrive: { input: Guest, idempotent: true },
		leave: { input: Guest, idempotent: true },
	},
});

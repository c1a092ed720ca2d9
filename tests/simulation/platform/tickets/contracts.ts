import { contract } from 'flotilla';
import { z } from 'zod';

export const SEATS = 14;

/** The database makes all values except the seat. */
const Ticket = z.object({
	id: z.uuid(),
	number: z.int(),
	seat: z.int(),
	luck: z.number(),
	soldAt: z.string(),
	printedAt: z.string(),
});

export const BoxOffice = contract('box-office', {
	version: 1,
	commands: {
		sell: {
			input: z.object({ buyer: z.string() }),
			output: Ticket,
			errors: { soldOut: z.object({}) },
		},
	},
	queries: {
		search: { input: z.object({ text: z.string() }), output: z.array(z.uuid()) },
	},
});

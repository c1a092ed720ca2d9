import { contract } from 'flotilla';
import { z } from 'zod';

const ById = z.object({ id: z.string() });
const WithAmount = ById.extend({ amount: z.int() });

export const Cards = contract('cards', {
	version: 1,
	queries: { get: { input: ById, output: z.object({ balance: z.int() }) } },
	commands: {
		ping: { auth: 'public' },
		change: { input: WithAmount, output: z.unknown(), errors: { conflict: ById } },
		review: { input: ById },
		credit: { input: WithAmount, idempotent: true },
		book: { input: z.object({ lines: z.array(WithAmount) }) },
	},
});

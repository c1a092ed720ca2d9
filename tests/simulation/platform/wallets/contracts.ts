import { contract } from 'flotilla';
import { z } from 'zod';

const Posting = z.object({ owner: z.string(), amount: z.int().min(1) });
const TooPoor = z.object({ balance: z.int() });

const accounts = {
	version: 1,
	queries: {
		balance: { input: z.object({ owner: z.string() }), output: z.object({ balance: z.int() }) },
	},
	commands: {
		withdraw: {
			input: Posting,
			output: z.object({ left: z.int() }),
			errors: { tooPoor: TooPoor },
			timeoutMs: 30_000,
		},
		deposit: { input: Posting },
	},
	events: { moved: { data: Posting.extend({ amount: z.int() }), key: 'owner' } },
} as const;

export const Euros = contract('euros', accounts);
export const Dollars = contract('dollars', accounts);

/** Changes money: one dollar for one euro. */
export const Exchange = contract('exchange', {
	version: 1,
	commands: {
		toDollars: { input: Posting, output: Posting, errors: { tooPoor: TooPoor } },
		toEuros: { input: Posting, output: Posting, errors: { tooPoor: TooPoor } },
	},
});

/** Counts the money that has moved, according to the events. */
export const Statistics = contract('statistics', { version: 1 });

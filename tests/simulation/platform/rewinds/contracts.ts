import { contract, stream } from 'flotilla';
import { z } from 'zod';

const Order = z.object({ id: z.string(), customer: z.string() });
const Ids = z.array(z.string());
const After = z.object({ after: z.string().optional() });

export const Orders = contract('orders', {
	version: 1,
	commands: {
		place: { input: Order, output: z.object({ token: z.string() }) },
		pack: { input: Order },
		ship: { input: Order },
	},
	queries: {
		state: { output: z.object({ placed: Ids, steps: Ids, projected: Ids, counted: Ids }) },
	},
	events: { placed: { data: Order, key: 'customer' } },
});

export const Audit = contract('audit', {
	version: 1,
	queries: {
		delivered: { output: Ids },
		projected: { input: After, output: Ids },
		follow: { input: After, output: stream(z.object({ token: z.string(), data: Order })) },
	},
});

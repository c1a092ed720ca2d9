import { contract } from 'flotilla';
import { z } from 'zod';

const Id = z.object({ id: z.int().min(1).max(1_000) });
const Payment = Id.extend({ amount: z.int().min(1).max(5) });
export const Lockers = contract('lockers', {
	version: 1,
	commands: {
		add: { input: z.object({}), output: Id },
		pay: { input: Payment },
		tipFromVariable: { input: Payment },
		rent: { input: Id },
		release: { input: Id },
		block: { input: Id },
	},
});

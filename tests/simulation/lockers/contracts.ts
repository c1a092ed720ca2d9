import { contract } from 'flotilla';
import { z } from 'zod';

const Id = z.object({ id: z.int().min(1).max(1_000) });
const Payment = Id.extend({ amount: z.int().min(1).max(5) });
const Label = Id.extend({ label: z.string() });
const Visit = Label.extend({ locker: z.string() });

export const Lockers = contract('lockers', {
	version: 1,
	commands: {
		add: { input: z.object({}), output: Id },
		payFromStaleCredit: { input: Payment },
		tipFromVariable: { input: Payment },
		rent: { input: Id },
		release: { input: Id },
		block: { input: Id },
		label: { input: Label },
	},
	events: {
		labelled: { data: Label, key: 'label' },
		visited: { data: Visit, key: 'locker' },
	},
});

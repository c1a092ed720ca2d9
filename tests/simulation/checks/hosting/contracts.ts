import { contract } from 'flotilla';
import { z } from 'zod';

const Id = z.object({ id: z.string() });
const errors = { wrongState: z.object({}) };

export const Hosting = contract('hosting', {
	version: 1,
	commands: {
		create: { input: Id, errors },
		start: { input: Id, errors },
		stop: { input: Id },
		remove: { input: Id, errors },
	},
});

import { contract } from 'flotilla';
import { z } from 'zod';

const ById = z.object({ id: z.string() });
const ofUser = { input: ById, errors: { wrongState: z.object({}) }, auth: 'user' } as const;

export const Carrels = contract('carrels', {
	version: 1,
	commands: {
		take: { output: ById, auth: 'user' },
		leave: ofUser,
		comeBack: ofUser,
		handIn: ofUser,
		clear: { input: ById.extend({ absence: z.int() }) },
	},
});

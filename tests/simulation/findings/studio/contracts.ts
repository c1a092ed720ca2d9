import { contract } from 'flotilla';
import { z } from 'zod';

const Id = z.object({ id: z.string() });

export const Studio = contract('studio', {
	version: 1,
	commands: {
		book: { input: z.object({ id: z.string(), pays: z.boolean() }), errors: { declined: Id } },
	},
});

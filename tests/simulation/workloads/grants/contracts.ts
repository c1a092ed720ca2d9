import { contract } from 'flotilla';
import { z } from 'zod';

/** The database generates them, and no field has `id` in its name. */
const Id = z.int().positive();
const Row = z.object({ id: Id });
const Grant = z.object({ grant: Id });
const errors = { rejected: z.object({}) };
const auth = 'user';

export const Faculty = contract('faculty', {
	version: 1,
	commands: { appoint: { input: z.object({ email: z.email() }), output: Row, errors, auth } },
	events: { appointed: { data: z.object({ email: z.string(), person: Id }), key: 'email' } },
});

export const Grants = contract('grants', {
	version: 1,
	commands: {
		draft: { input: z.object({ applicant: Id, pages: z.int().min(1) }), output: Row, errors, auth },
		submit: { input: Grant.extend({ reviewer: Id }), errors, auth },
		review: { input: Grant, errors, auth },
		approve: { input: Grant, errors, auth },
		pay: { input: Grant, errors, auth },
		remind: { input: Grant, auth },
		lapse: { input: Grant },
	},
});

import { contract } from 'flotilla';
import { z } from 'zod';

const ById = z.object({ id: z.string() });
const aboutNote = { input: ById, output: z.unknown(), errors: { notFound: ById } };

export const Notes = contract('notes', {
	version: 1,
	queries: {
		list: { auth: 'user', output: z.unknown() },
		get: { auth: 'user', ...aboutNote },
		audit: { auth: 'operator', output: z.unknown() },
	},
	commands: {
		add: { auth: 'user', input: ById.extend({ text: z.string() }), output: z.unknown() },
		change: { auth: 'user', ...aboutNote },
		ping: { auth: 'public' },
	},
});

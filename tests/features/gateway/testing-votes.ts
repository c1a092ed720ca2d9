import { contract } from 'flotilla';
import { z } from 'zod';

export const Count = z.object({ count: z.int() });

/** Votes are rows of a database; cheers are a CRDT. */
export const Votes = contract('votes', {
	version: 1,
	queries: {
		count: { output: Count, http: 'GET /votes', auth: 'public' },
		cheers: { output: Count, http: 'GET /cheers', auth: 'public' },
	},
	commands: {
		vote: { http: 'POST /votes', auth: 'public' },
		cheer: { http: 'POST /cheers', auth: 'public', idempotent: true },
	},
});

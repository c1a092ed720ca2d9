import { contract, stream } from 'flotilla';
import { z } from 'zod';

const Entry = z.object({ id: z.string() });

/** Each entry takes many round trips to the database. */
export const Archive = contract('archive', {
	version: 1,
	queries: {
		ping: { auth: 'public' },
		find: { input: Entry, auth: 'public' },
		follow: { input: Entry, output: stream(Entry), auth: 'public' },
	},
	commands: {
		store: { input: Entry, auth: 'public', timeoutMs: 8_000 },
		check: { input: Entry, auth: 'public', idempotent: true },
		storeLater: { input: Entry, auth: 'public' },
	},
});

import { contract, stream } from 'flotilla';
import { z } from 'zod';

const Entry = z.object({ id: z.string(), workMs: z.int().default(0) });

/** Each command adds one row, so a second effect shows. */
export const Diary = contract('diary', {
	version: 1,
	queries: {
		count: { output: z.int() },
		follow: { output: stream(z.int()) },
	},
	commands: {
		/** Works for `workMs` before its transaction. */
		write: { input: Entry },
		/** Like `write`, but fails if it starts after `latestMs`. */
		begin: { input: Entry.extend({ latestMs: z.number() }) },
		setTitle: { input: z.object({ title: z.string() }), idempotent: true },
	},
});

/** Has no database. */
export const Echo = contract('echo', {
	version: 1,
	commands: { say: { input: z.object({ id: z.string() }), idempotent: true } },
});

/** Writes to the diary on behalf of its callers. */
export const Clerk = contract('clerk', {
	version: 1,
	commands: {
		forward: { input: Entry },
		inAtomic: { input: Entry },
		inSaga: { input: Entry },
		inJob: { input: Entry },
	},
});

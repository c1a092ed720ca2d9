import { contract, stream } from 'flotilla';
import { z } from 'zod';

const Id = z.object({ id: z.string() });
export const Count = z.object({ count: z.int() });

const queries = { watch: { input: Id, output: stream(Count) } };

export const Boards = contract('boards', {
	version: 1,
	queries,
	commands: {
		/** Marks a board, and emits an event for each of the keys. */
		mark: { input: Id.extend({ keys: z.array(z.string()) }) },
		/** Changes nothing. */
		ping: {},
	},
	events: { marked: { data: Id, key: 'id' } },
});

/** Counts in a projection whether a board has had an event. */
export const Reports = contract('reports', { version: 1, queries });

import { contract } from 'flotilla';
import { z } from 'zod';

export const Id = z.object({ id: z.string() });
const Pinned = Id.extend({ board: z.string() });

export const Notes = contract('notes', {
	version: 1,
	commands: { add: { input: Id, output: z.object({ token: z.string() }) }, pin: { input: Id } },
	events: { added: { data: Id, key: 'id' }, pinned: { data: Pinned, key: 'board' } },
});

export const Copies = contract('copies', {
	version: 1,
	queries: { projected: { input: z.object({ after: z.string() }), output: z.array(Id) } },
});

import { contract } from 'flotilla';
import { z } from 'zod';

const Numbered = z.object({ n: z.int() });
const script = { input: z.object({ json: z.string() }), errors: { failed: z.object({}) } };

export const Nest = contract('nest', {
	version: 1,
	queries: { numbers: { output: z.array(z.int()) } },
	commands: { run: script, note: { input: Numbered }, noteInSaga: { input: Numbered } },
	events: { counted: { data: Numbered.extend({ key: z.string() }), key: 'key' } },
});

export const Coordinator = contract('coordinator', { version: 1, commands: { run: script } });

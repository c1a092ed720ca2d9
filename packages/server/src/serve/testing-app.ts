import { threadId } from 'node:worker_threads';
import { type App, app, contract, service } from 'flotilla';
import { z } from 'zod';

const Texts = contract('texts', {
	version: 1,
	commands: {
		send: {
			input: z.object({ text: z.string() }),
			output: z.int(),
			idempotent: true,
			http: 'POST /send',
			auth: 'public',
		},
	},
});

/** Accepts a string of any length, and returns the id of the thread. */
const texts: App = app('texts', [service(Texts, () => ({ commands: { send: () => threadId } }))]);
export default texts;

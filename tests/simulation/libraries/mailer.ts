// A service whose resource must never be opened. Its jobs use that resource, and node:https.

import { once } from 'node:events';
import { request } from 'node:https';
import { app, contract, service } from 'flotilla';
import { resource } from 'flotilla/feature';
import { z } from 'zod';

export interface Letter {
	readonly to: string;
	readonly extra?: unknown;
}

interface Outbox {
	send(letter: Letter): Promise<{ readonly id: string; readonly extra?: unknown }>;
	touch(to: string): Promise<void>;
}

export const mailServer = resource('mailServer', {
	settings: z.object({ url: z.url() }),
	open: (): Outbox => process.exit(7),
	close() {},
	idempotent: ['touch'],
});

const To = z.object({ to: z.string() });
export const Mailer = contract('mailer', {
	version: 1,
	commands: {
		send: { input: To, output: z.string(), idempotent: true },
		later: { input: To },
		deliver: { input: To },
		touch: { input: To },
		post: { input: To },
	},
});

const extras: Readonly<Record<string, unknown>> = {
	values: [Buffer.from('a'), Uint8Array.of(1), new Date(2), 3n, new Map([[4, undefined]])],
	callback: () => {},
};

export const mailer = service(
	Mailer,
	{ migrations: [], needs: { mailer: Mailer }, uses: [mailServer] },
	({ mailServer, tx }) => ({
		commands: {
			send: ({ to }) =>
				mailServer.send({ to, extra: extras[to] }).then(
					({ id, extra }) =>
						Array.isArray(extra) ? `${Buffer.isBuffer(extra[0])} ${extra[3]}` : id,
					(error) => `${error.code}: ${error.message}`,
				),
			later: (input) =>
				tx((t) => {
					t.enqueue.mailer.deliver(input);
					t.enqueue.mailer.touch(input);
					t.enqueue.mailer.post(input);
				}),
			deliver: async ({ to }) => void (await mailServer.send({ to })),
			touch: ({ to }) => mailServer.touch(to),
			async post({ to }) {
				const sent = request('https://partner.example/letters', { method: 'POST' }).end(to);
				const [response] = await once(sent, 'response');
				if (response.resume().statusCode !== 200) throw new Error('The partner has failed.');
			},
		},
	}),
);

export default app('mail', [mailer]);

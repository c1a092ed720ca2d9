// Everybody may ask for the digest of a topic. One `jobKey` keeps that to a single job.
import { app, contract, service } from 'flotilla';
import { z } from 'zod';

const Topic = z.object({ topic: z.enum(['news', 'sport']) });

const Digests = contract('digests', {
	version: 1,
	commands: {
		request: { input: Topic, auth: 'public' },
		send: { input: Topic },
	},
});

const migrations = [{ name: '0001', sql: 'create table sent (id text, topic text, at_ms bigint)' }];

const digests = service(Digests, { needs: { self: Digests }, migrations }, ({ tx }) => ({
	commands: {
		request: ({ topic }) =>
			tx(async (t) => {
				t.enqueue.self.send({ topic }, { jobKey: topic, delayMs: 86_400_000 });
			}),
		send: ({ topic }, { commandId }) =>
			tx(async (t) => {
				await t.run`insert into sent values (${commandId}, ${topic}, ${Date.now()})`;
			}),
	},
}));

export default app('digests', [digests]);

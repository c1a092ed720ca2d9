// An app whose job or subscriber ends its process: `node poison-process.ts FOLDER [job|event|healthy]`.
// With `ENDING=kill` it dies as when the memory is used up, and with `ENDING=none` it survives.
import { app, contract, service } from 'flotilla';
import { main, run } from 'flotilla/run';
import { z } from 'zod';

const Kind = z.object({ kind: z.string() });
const Victim = contract('victim', { version: 1, commands: { swallow: { input: Kind } } });
const Sender = contract('sender', {
	version: 1,
	commands: { send: { input: Kind } },
	events: { sent: { data: Kind, key: 'kind' } },
});

const sender = service(Sender, { needs: { victim: Victim }, migrations: [] }, ({ tx }) => ({
	commands: {
		send: ({ kind }) =>
			tx((t) => {
				if (kind !== 'event') t.enqueue.victim.swallow({ kind });
				if (kind !== 'job') t.emit.sent({ kind });
			}),
	},
}));

function end(usually: () => void): void {
	const { ENDING } = process.env;
	if (ENDING === 'kill') process.kill(process.pid, 'SIGKILL');
	else if (ENDING === 'none') console.log('the suspect ran');
	else usually();
}

const victim = service(Victim, { needs: { sender: Sender }, migrations: [] }, () => ({
	commands: {
		swallow: ({ kind }) => {
			if (kind === 'healthy') return console.log('a healthy job ran');
			end(() => void Promise.reject(new Error('nobody awaits this')));
		},
	},
	on: {
		sender: {
			sent: ({ kind }) =>
				kind === 'healthy' ? console.log('a healthy event came') : end(() => process.exit(1)),
		},
	},
}));

await main(async ({ arguments: [dataDir = '', kind] }) => {
	const fleet = await run(app('poison', [sender, victim]), { dataDir, logLevel: 'warn' });
	if (kind !== undefined) await fleet.client(Sender).send({ kind });
	return fleet;
});

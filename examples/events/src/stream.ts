// A reader replays a chat, leaves, resumes where it was, and then gets new messages live.
import { contract, service, stream } from 'flotilla';
import { z } from 'zod';
import { withFleet } from './with-fleet.ts';

const Message = z.object({ room: z.string(), text: z.string() });

const Chat = contract('chat', {
	version: 1,
	queries: {
		follow: {
			input: z.object({ room: z.string(), token: z.string().optional() }),
			output: stream(z.object({ text: z.string(), token: z.string() })),
		},
	},
	commands: { say: { input: Message } },
	events: { said: { data: Message, key: 'room' } },
});

const chat = service(Chat, { migrations: [] }, ({ tx, events }) => ({
	queries: {
		follow: async function* ({ room, token }) {
			for await (const event of events({ from: token ? { token } : 'start', key: room })) {
				yield { text: event.data.text, token: event.token };
			}
		},
	},
	commands: { say: (message) => tx((t) => t.emit.said(message)) },
}));

await withFleet([chat], async (fleet) => {
	const { say, follow } = fleet.client(Chat);
	const room = 'harbour';
	let token: string | undefined;
	await say({ room, text: 'before you came' });
	for await (const message of follow({ room })) {
		console.log(`first visit: ${message.text}`);
		token = message.token;
		break;
	}
	await say({ room, text: 'while you were out' });
	for await (const { text } of follow({ room, token })) {
		console.log(`second visit: ${text}`);
		if (text === 'live') break;
		await say({ room, text: 'live' });
	}
});

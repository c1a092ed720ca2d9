// drizzle-kit 0.31 generated the first and the last migration. The last rebuilds both tables.
import { type App, app, service } from 'flotilla';
import { migrationsFrom } from 'flotilla/migrations';
import { z } from 'zod';
import { Chats } from './contracts.ts';

const Message = z.object({ id: z.string() });

const chats = service(
	Chats,
	{ migrations: migrationsFrom(new URL('chat', import.meta.url)), database: { dialect: 'sqlite' } },
	({ tx }) => ({
		commands: {
			remove: ({ id }) =>
				tx(async (t) => {
					await t.run`delete from chats where id = ${id}`;
					return (await t.all(Message)`select id from messages order by id`).map((row) => row.id);
				}),
		},
	}),
);

const chat: App = app('chat', [chats]);
export default chat;

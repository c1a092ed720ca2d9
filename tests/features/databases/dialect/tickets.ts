import { app, type Service, service } from 'flotilla';
import { migrationsFrom } from 'flotilla/migrations';
import { Id, Tickets } from './contracts.ts';

const migrations = migrationsFrom(new URL('tickets', import.meta.url));

export const tickets: Service = service(Tickets, { migrations }, ({ tx }) => ({
	commands: {
		draw: ({ text }) =>
			tx((t) => t.one(Id)`insert into tickets (text) values (${text}) returning id`),
	},
}));

export default app('desk', [tickets]);

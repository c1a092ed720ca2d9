// A service with three rows. Tests fill in the bodies of its commands.
import { app, service } from 'flotilla';
import { locks } from 'flotilla/locks';
import { z } from 'zod';
import { Cards } from './contracts.ts';

const Card = z.object({ balance: z.int(), version: z.int() });
const sql = `
	create table cards (id text primary key, balance bigint not null, version bigint not null);
	insert into cards values ('c-1', 20, 1), ('c-2', 30, 1);
	create table wallets (id text primary key, balance bigint not null, version bigint not null);
	insert into wallets values ('c-1', 40, 1)`;

const cards = service(
	Cards,
	{ needs: { cards: Cards }, uses: [locks], migrations: [{ name: '0001', sql }] },
	(environment) => {
		const load = (id: string) =>
			environment.read((t) => t.one(Card)`select balance, version from cards where id = ${id}`);
		return {
			queries: {
				get: ({ id }) => load(id),
			},
			commands: {
				ping: () => {},
				change: () => {},
				review: () => {},
				credit: () => {},
				book: () => {},
			},
		};
	},
);

export default app('cards', [cards]);

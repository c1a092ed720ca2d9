import { app, service } from 'flotilla';
import { Entry, Journal } from './contracts.ts';

const migration = (position: string): string => `
	create table entries (position ${position}, id text not null, is_read bigint not null default 0);
	create table authors (id text primary key)`;

const journal = service(
	Journal,
	{
		migrations: [
			{
				name: '0001-entries',
				sql: {
					sqlite: migration('integer primary key autoincrement'),
					postgres: migration('bigint generated always as identity primary key'),
				},
			},
		],
	},
	({ tx }) => ({
		commands: {
			write: ({ id }) =>
				tx(async (t) => {
					await t.run`insert into entries (id) values (${id})`;
					await t.run`insert into authors (id) values (${id})`;
				}),
			read: () =>
				tx(async (t) => ({
					entries: await t.all(
						Entry,
					)`update entries set is_read = 1 where is_read = 0 returning id`,
				})),
		},
	}),
);

const writing = app('writing', [journal]);
export default writing;

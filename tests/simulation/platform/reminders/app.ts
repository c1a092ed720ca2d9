import { randomUUID } from 'node:crypto';
import { app, service } from 'flotilla';
import { Appointments, Mailer, openEveryMs } from './contracts.ts';

const mailer = service(
	Mailer,
	{
		migrations: [
			{
				name: '0001-sent',
				sql: 'create table sent (mail text primary key, id text not null, patient text not null);',
			},
		],
	},
	({ tx }) => ({
		commands: {
			remind: async ({ id, patient }, { signal }) => {
				const headers = { 'idempotency-key': id };
				const request = { method: 'POST', headers, body: patient, signal };
				const { ok, status } = await fetch('https://mail.example/mails', request);
				if (!ok) throw new Error(`the mail server returned ${status}`);
				await tx(
					(t) => t.run`
					insert into sent (mail, id, patient) values (${randomUUID()}, ${id}, ${patient})`,
				);
			},
		},
	}),
);

const appointments = service(
	Appointments,
	{
		needs: { mailer: Mailer },
		migrations: [
			{ name: '0001-appointments', sql: 'create table appointments (id text primary key);' },
			{
				name: '0002-openings',
				sql: 'create table openings (number bigint primary key, period bigint not null);',
			},
		],
	},
	({ tx }) => ({
		commands: {
			book: ({ id, patient, remindAfterMs }) =>
				tx(async (t) => {
					await t.run`insert into appointments (id) values (${id})`;
					t.enqueue.mailer.remind({ id, patient }, { delayMs: remindAfterMs, key: patient });
				}),
			open: () =>
				tx(async (t) => {
					await t.run`
						insert into openings (number, period)
						values (abs(random() % 1000000000000), cast(unixepoch('now', 'subsec') * 1000 / ${openEveryMs} as integer))`;
				}),
		},
		schedules: { open: { everyMs: openEveryMs } },
	}),
);

const practice = app('practice', [mailer, appointments]);
export default practice;

import { channel } from 'node:diagnostics_channel';
import { app, contract, service } from 'flotilla';
import { z } from 'zod';

/** Gets a string for each run of a job and each compensation. */
export const ran = 'flotilla-tests.bulk';

const Letter = z.object({ to: z.string() });
const Letters = z.object({ to: z.array(z.string()), delayMs: z.int().optional() });
const Trip = z.object({ end: z.enum(['completes', 'rejects', 'fails', 'waits']) });

export const Mail = contract('mail', {
	version: 1,
	commands: {
		send: { input: Letter, idempotent: true, errors: { unknownAddress: Letter } },
		remind: { input: Letter, idempotent: true },
	},
});

export const Desk = contract('desk', {
	version: 1,
	commands: {
		post: { input: Letters },
		// A declared error may have the name of a state.
		book: { input: Trip, errors: { completed: z.object({}) } },
		closeYear: {},
	},
});

const mail = service(Mail, () => ({
	commands: {
		send: ({ to }, { errors }) => {
			channel(ran).publish(`send ${to}`);
			throw errors.unknownAddress({ to });
		},
		remind: ({ to }) => channel(ran).publish(`remind ${to}`),
	},
}));

const desk = service(Desk, { migrations: [], needs: { mail: Mail } }, ({ tx, saga }) => ({
	commands: {
		post: ({ to: all, delayMs }) =>
			tx((t) => {
				for (const to of all) {
					if (delayMs === undefined) t.enqueue.mail.send({ to }, { key: to });
					else t.enqueue.mail.remind({ to }, { key: to, delayMs });
				}
			}),
		book: ({ end }, { errors }) =>
			saga(async (s) => {
				await s.step('hold', () => {}, {
					compensate: () => channel(ran).publish(`release ${end}`),
				});
				if (end === 'rejects') throw errors.completed({});
				if (end === 'waits') await s.wait('paid', z.object({}));
				const print = (): void => {
					channel(ran).publish(`print ${end}`);
					if (end === 'fails') throw new Error('100% on purpose');
				};
				await s.step('print', print, { retry: { maxAttempts: 1 } });
			}),
		closeYear: () => {},
	},
	schedules: { closeYear: { cron: '0 0 29 2 *', timeZone: 'UTC' } },
}));

export default app('office', [desk, mail]);

// Work that causes more work. Each public command begins one chain; some of those never end.
import { app, contract, FlotillaError, service } from 'flotilla';
import { z } from 'zod';

const DAY_MS = 86_400_000;
const ById = z.object({ id: z.string() });
const Link = z.object({ id: z.string(), count: z.int() });
const begins = { input: ById, auth: 'user' } as const;
const link = { input: Link };
const event = { data: Link, key: 'id' } as const;

export const Chains = contract('chains', {
	version: 1,
	commands: {
		ping: { auth: 'public' },
		split: begins,
		relay: begins,
		pass: link,
		restart: begins,
		again: link,
		countDown: { input: Link, auth: 'user' },
		tick: link,
		remind: begins,
		reminder: link,
		subscribe: begins,
		renew: link,
		block: begins,
		blocked: { input: ById },
		pause: begins,
		paused: { input: ById },
	},
	events: { halved: event, passed: event },
});

const options = {
	needs: { self: Chains },
	migrations: [{ name: '0001', sql: 'create table marks (id text primary key)' }],
};

const next = ({ id, count }: z.infer<typeof Link>) => ({ id, count: count + 1 });

const chains = service(Chains, options, ({ tx, saga }) => ({
	commands: {
		ping: () => {},
		split: ({ id }) => tx((t) => t.emit.halved({ id, count: 0 })),
		relay: ({ id }) => tx((t) => t.enqueue.self.pass({ id, count: 0 })),
		pass: (input) => tx((t) => t.emit.passed(input)),
		restart: ({ id }) => tx(async (t) => void (await t.startSaga.again({ id, count: 0 }))),
		again: (input) =>
			saga((s) => s.tx('again', async (t) => void (await t.startSaga.again(next(input))))),
		countDown: (input) => tx((t) => t.enqueue.self.tick(input)),
		// Never reaches 0 from below.
		tick: ({ id, count }) =>
			tx((t) => {
				if (count !== 0) t.enqueue.self.tick({ id, count: count - 1 });
			}),
		remind: ({ id }) => tx((t) => t.enqueue.self.reminder({ id, count: 1 })),
		reminder: (input) =>
			tx(async (t) => {
				if (input.count < 12) t.enqueue.self.reminder(next(input), { delayMs: DAY_MS });
				else await t.run`delete from misspelled`;
			}),
		subscribe: ({ id }) => tx((t) => t.enqueue.self.renew({ id, count: 1 })),
		renew: (input) => tx((t) => t.enqueue.self.renew(next(input), { delayMs: 30 * DAY_MS })),
		block: ({ id }) => tx(async (t) => void (await t.startSaga.blocked({ id }, { id }))),
		blocked: ({ id }) =>
			saga(async (s) => {
				await s.tx('mark', async (t) => void (await t.run`insert into marks values (${id})`));
				await s.step('ask', async () => {
					throw new FlotillaError('FLOTILLA_OVERLOADED', 'The other side is busy.');
				});
			}),
		pause: ({ id }) => tx(async (t) => void (await t.startSaga.paused({ id }))),
		paused: () => saga(async (s) => void (await s.wait('resume', ById))),
	},
	on: {
		self: {
			halved: (data, { t }) => {
				for (const half of ['a', 'b']) t.emit.halved({ ...next(data), id: half });
			},
			passed: (data, { t }) => t.enqueue.self.pass(next(data)),
		},
	},
}));

export default app('chains', [chains]);

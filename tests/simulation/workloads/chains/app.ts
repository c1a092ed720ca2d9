// Work that causes more work. Each public command begins one chain; some of those never end.
import { setTimeout } from 'node:timers/promises';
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
		poll: begins,
		overdue: begins,
		due: link,
		countDown: { input: Link, auth: 'user' },
		tick: link,
		remind: begins,
		reminder: link,
		subscribe: { input: Link, auth: 'user' },
		backOff: begins,
		retry: link,
		mail: begins,
		send: { input: ById },
		renew: link,
		spin: begins,
		watch: begins,
		fill: { ...begins, timeoutMs: 60_000 },
		book: { ...begins, errors: { isClosed: ById } },
		seat: { input: ById },
		close: begins,
		block: begins,
		blocked: { input: ById },
		pause: begins,
		paused: { input: ById },
		oversleep: begins,
		overwait: begins,
		late: link,
		search: { input: Link, auth: 'user' },
		probe: { input: Link, errors: { exhausted: ById } },
		order: begins,
		relayed: link,
		shipped: link,
		collect: begins,
		collected: link,
	},
	events: { halved: event, passed: event },
});

const options = {
	needs: { self: Chains },
	migrations: [
		{
			name: '0001',
			sql: `create table marks (id text primary key); create table seats (mark text);
		create table halls (id text primary key, count bigint not null); insert into halls values ('a', 1)`,
		},
	],
};

const next = ({ id, count }: z.infer<typeof Link>) => ({ id, count: count + 1 });

const chains = service(Chains, options, ({ tx, read, saga, call }) => ({
	commands: {
		ping: () => {},
		split: ({ id }) => tx((t) => t.emit.halved({ id, count: 0 })),
		relay: ({ id }) => tx((t) => t.enqueue.self.pass({ id, count: 0 })),
		pass: (input) => tx((t) => t.emit.passed(input)),
		restart: ({ id }) => tx(async (t) => void (await t.startSaga.again({ id, count: 0 }))),
		again: (input) =>
			saga(async (s) => {
				if (input.count < 0) return s.continueAsNew(input);
				await s.tx('again', async (t) => void (await t.startSaga.again(next(input))));
			}),
		poll: ({ id }) => tx(async (t) => void (await t.startSaga.again({ id, count: -1 }))),
		overdue: ({ id }) => tx((t) => t.enqueue.self.due({ id, count: 0 })),
		due: (input) => tx((t) => t.enqueue.self.due(input, { at: new Date(input.count) })),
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
		subscribe: (input) => tx((t) => t.enqueue.self.renew(input, { delayMs: 30 * DAY_MS })),
		// Ends only with a count of 0.
		renew: (input) =>
			tx((t) => {
				if (input.count > 0) t.enqueue.self.renew(input, { delayMs: 30 * DAY_MS });
			}),
		backOff: ({ id }) => tx((t) => t.enqueue.self.retry({ id, count: 0 })),
		retry: (input) =>
			tx((t) => t.enqueue.self.retry(next(input), { delayMs: 60_000 * 2 ** input.count })),
		mail: ({ id }) => tx((t) => t.enqueue.self.send({ id }, { delayMs: 100 })),
		send: () => {
			throw new FlotillaError('FLOTILLA_OVERLOADED', 'The mail server is busy.');
		},
		spin: ({ id }) =>
			tx(async (t) => {
				while (!(await t.first(ById)`select id from marks`))
					await t.run`delete from marks where id = ${id}`;
			}),
		watch: async ({ id }) => {
			while (!(await read((t) => t.first(ById)`select id from marks where id = ${id}`)));
		},
		// Its loops repeat statements too, but they end.
		fill: async ({ id }) => {
			const find = () => read((t) => t.first(ById)`select id from marks where id = ${id}`);
			await Promise.all(Array.from({ length: 300 }, find));
			for (let polls = 0; polls < 300 && !(await find()); polls++) await setTimeout(2);
			await tx(async (t) => {
				for (let seats = 0; seats < 300; seats++) await t.run`insert into seats values (${id})`;
			});
			for (const _ of await read((t) => t.all(ById)`select mark as id from seats`)) await find();
		},
		// Leaves its seat behind if the hall closes in the meantime.
		book: async ({ id }, { errors }) => {
			await call.self.seat({ id });
			await setTimeout(500);
			const hall = await read((t) => t.one(Link)`select * from halls where id = ${id}`);
			if (hall.count === 0) throw errors.isClosed({ id });
		},
		seat: ({ id }) => tx(async (t) => void (await t.run`insert into seats values (${id})`)),
		close: async ({ id }) => {
			await setTimeout(250);
			await tx((t) => t.run`update halls set count = 0 where id = ${id}`);
		},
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
		oversleep: ({ id }) => tx(async (t) => void (await t.startSaga.late({ id, count: 0 }))),
		overwait: ({ id }) => tx(async (t) => void (await t.startSaga.late({ id, count: 1 }))),
		// Forgets to move its deadline, which has passed.
		late: (deadline) =>
			saga(async (s) => {
				const timeoutMs = deadline.count - Date.now();
				if (deadline.count === 0) await s.sleep('until', timeoutMs);
				else await s.waitForAny({ paid: ById, cancelled: ById }, { timeoutMs });
				return s.continueAsNew(deadline);
			}),
		search: (input) => tx(async (t) => void (await t.startSaga.probe(input))),
		probe: ({ id, count }, { errors }) =>
			saga(async (s) => {
				if (count === 0) throw errors.exhausted({ id });
				return s.continueAsNew({ id, count: count - 1 });
			}),
		order: ({ id }) => tx((t) => t.enqueue.self.relayed({ id, count: 0 })),
		// Its calls time out for three days, while the last saga waits.
		relayed: (input) =>
			saga(async (s) => {
				await s.step('ship', () => call.self.shipped(input));
			}),
		shipped: (input) =>
			saga(async (s) => {
				await s.step('collect', () => call.self.collected(input));
			}),
		collect: ({ id }) => tx(async (t) => void (await t.startSaga.collected({ id, count: -1 }))),
		collected: (input) =>
			saga(async (s) => {
				if (input.count === 0) return void (await s.wait('came', ById, { timeoutMs: 3 * DAY_MS }));
				await s.step('count', () => {});
				return s.continueAsNew(next(input));
			}),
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

// A correct app whose planted bugs need a certain state or rival: a nearly full room, a waiting job, a rejected saga.
import { app, contract, service } from 'flotilla';
import { z } from 'zod';

const None = z.object({});
const Id = z.object({ id: z.string() });
const Level = z.object({ level: z.int().min(1).max(9) });
const Count = z.object({ count: z.int() });
const Lesson = Id.extend({ state: z.string() });

const Room = contract('room', {
	version: 1,
	queries: { seats: { output: Count, auth: 'public' }, heat: { output: Count, auth: 'public' } },
	commands: { take: { errors: { full: None } }, free: {}, air: {} },
});

const Lessons = contract('lessons', {
	version: 1,
	queries: {
		list: { output: z.array(Lesson), auth: 'public' },
		credit: { output: Count, auth: 'public' },
		wish: { output: Count, auth: 'public' },
	},
	commands: {
		draft: { output: Id, auth: 'public' },
		book: { input: Id, errors: { refused: None }, auth: 'public' },
		attend: { input: Id, errors: { refused: None }, auth: 'public' },
		lapse: { input: Id },
		earn: { input: Level, auth: 'public' },
		spend: { input: Level, errors: { refused: None }, auth: 'public' },
		turn: { input: Level, auth: 'public' },
	},
	events: { turned: { data: Level.extend({ dial: z.string() }), key: 'dial' } },
});

const roomSql = `
	create table room (seats bigint not null, heat bigint not null);
	insert into room values (0, 0);`;

const room = service(
	Room,
	{ needs: { lessons: Lessons }, migrations: [{ name: '0001', sql: roomSql }] },
	({ read, tx }) => {
		const seats = () => read((t) => t.one(Count)`select seats as count from room`);
		return {
			queries: { seats, heat: () => read((t) => t.one(Count)`select heat as count from room`) },
			commands: {
				take: async (_, { errors }) => {
					await tx(async (t) => {
						const { changes } = await t.run`update room set seats = seats + 1 where seats < 12`;
						if (changes === 0) throw errors.full({});
					});
				},
				free: () => tx(async (t) => void (await t.run`update room set seats = seats - 1`)),
				air: async () => {},
			},
			on: { lessons: { turned: ({ level }, { t }) => t.run`update room set heat = ${level}` } },
			schedules: { air: { cron: '0 * * * *', timeZone: 'UTC' } },
		};
	},
);

const lessonsSql = `
	create table lessons (id text primary key, state text not null);
	create table pupil (credit bigint not null, wish bigint not null);
	insert into pupil values (100, 0);`;

const lessons = service(
	Lessons,
	{ needs: { room: Room, self: Lessons }, migrations: [{ name: '0001', sql: lessonsSql }] },
	({ call, read, saga, tx }) => ({
		queries: {
			list: () => read((t) => t.all(Lesson)`select * from lessons order by id`),
			credit: () => read((t) => t.one(Count)`select credit as count from pupil`),
			wish: () => read((t) => t.one(Count)`select wish as count from pupil`),
		},
		commands: {
			draft: (_, { commandId: id }) =>
				tx(async (t) => {
					await t.run`insert into lessons values (${id}, 'a')`;
					return { id };
				}),
			book: ({ id }, { errors }) =>
				saga(async (s) => {
					await s.tx(
						'claim',
						async (t) => {
							const { changes } = await t.run`
								update lessons set state = 'b' where id = ${id} and state = 'a'`;
							if (changes === 0) throw errors.refused({});
						},
						{
							compensate: async (_, t) =>
								void (await t.run`update lessons set state = 'a' where id = ${id}`),
						},
					);
					const seat = await s.step('seat', () => call.room.try.take());
					if (!seat.ok) throw errors.refused({});
					await s.tx('confirm', async (t) => {
						await t.run`update lessons set state = 'c' where id = ${id}`;
						t.enqueue.self.lapse({ id }, { delayMs: 3 * 86_400_000, jobKey: id });
					});
				}),
			attend: ({ id }, { errors }) =>
				tx(async (t) => {
					const { changes } = await t.run`
						update lessons set state = 'd' where id = ${id} and state = 'c'`;
					if (changes === 0) throw errors.refused({});
					await t.cancelJob.self.lapse(id);
				}),
			lapse: ({ id }) =>
				tx(async (t) => {
					await t.run`update lessons set state = 'e' where id = ${id} and state = 'c'`;
				}),
			earn: ({ level }) =>
				tx(async (t) => void (await t.run`update pupil set credit = credit + ${level}`)),
			spend: ({ level }, { errors }) =>
				saga(async (s) => {
					await s.tx(
						'debit',
						async (t) => {
							const old = await t.one(Count)`select credit as count from pupil`;
							await t.run`update pupil set credit = credit - ${level}`;
							return old.count;
						},
						{
							compensate: async (_old, t) =>
								void (await t.run`update pupil set credit = credit + ${level}`),
						},
					);
					await s.step('order', async ({ idempotencyKey }) => {
						const headers = { 'idempotency-key': idempotencyKey };
						await fetch('https://shop.example/orders', { method: 'POST', headers });
					});
					if (level % 2 === 1) throw errors.refused({});
				}),
			turn: ({ level }) =>
				tx(async (t) => {
					await t.run`update pupil set wish = ${level}`;
					t.emit.turned({ level, dial: 'main' });
				}),
		},
	}),
);

export default app('studio', [room, lessons]);

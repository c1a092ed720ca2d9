// `accept` needs a full course, a second student who waits, and a first one who leaves. No response announces the offer.
import { app, contract, service } from 'flotilla';
import { z } from 'zod';

const Row = z.object({ id: z.string() });
const errors = { impossible: z.object({}) };
const bySeat = { input: z.object({ seatId: z.string() }), errors, auth: 'student' } as const;

const Courses = contract('courses', {
	version: 1,
	commands: {
		open: { input: z.object({ capacity: z.int().min(1) }), output: Row, auth: 'teacher' },
		takeSeat: {
			input: z.object({ courseId: z.string() }),
			output: z.object({ seatId: z.string() }),
			errors,
			auth: 'student',
		},
		leave: bySeat,
		accept: bySeat,
	},
});

const tables = `
	create table courses (id text primary key, capacity bigint not null);
	create table seats (id text primary key, course_id text, student text, state text, unique (course_id, student))`;

const courses = service(Courses, { migrations: [{ name: '0001', sql: tables }] }, ({ tx }) => ({
	commands: {
		open: ({ capacity }, { commandId }) =>
			tx((t) => t.one(Row)`insert into courses values (${commandId}, ${capacity}) returning id`),
		takeSeat: ({ courseId }, call) =>
			tx(async (t) => {
				const { changes } = await t.run`
					insert into seats select ${call.commandId}, id, ${call.principal.subject},
						case when (select count(*) from seats where course_id = ${courseId}) < capacity
						then 'taken' else 'waiting' end
					from courses where id = ${courseId} on conflict do nothing`;
				if (changes === 0) throw call.errors.impossible({});
				return { seatId: call.commandId };
			}),
		leave: ({ seatId }, call) =>
			tx(async (t) => {
				const course = await t.first(Row)`
					delete from seats where id = ${seatId} and student = ${call.principal.subject} returning course_id as id`;
				if (course === undefined) throw call.errors.impossible({});
				const next = await t.first(
					Row,
				)`select id from seats where course_id = ${course.id} and state = 'waiting'`;
				if (next) await t.run`update seats set state = 'offered' where id = ${next.id}`;
			}),
		accept: ({ seatId }, call) =>
			tx(async (t) => {
				const { changes } = await t.run`
					update seats set state = 'taken'
					where id = ${seatId} and student = ${call.principal.subject} and state = 'offered'`;
				if (changes === 0) throw call.errors.impossible({});
			}),
	},
}));

export default app('waitlist', [courses]);

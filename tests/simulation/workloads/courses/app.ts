// A correct app whose rows have a parent, and whose users need not be members. Tests plant a bug by replacing a piece of this file.
import { app, service } from 'flotilla';
import { z } from 'zod';
import { Courses } from './contracts.ts';

const Student = z.object({ student: z.string() });
const Points = z.object({ points: z.int() });

const sql = `
	create table members (student text primary key, points bigint not null);
	create table courses (id text primary key, is_open bigint not null);
	create table enrolments (
		id text primary key, course_id text not null, student text not null, round bigint not null, status text not null)`;

const options = { needs: { self: Courses }, migrations: [{ name: '0001', sql }] };

const courses = service(Courses, options, ({ tx }) => ({
	commands: {
		join: (_, { principal }) =>
			tx(async (t) => {
				await t.run`insert into members values (${principal.subject}, 0) on conflict do nothing`;
			}),
		offer: (_, { commandId: courseId }) =>
			tx(async (t) => {
				await t.run`insert into courses values (${courseId}, 1)`;
				return { courseId };
			}),
		enrol: ({ courseId }, { commandId: enrolmentId, principal, errors }) =>
			tx(async (t) => {
				const course = await t.first(z.object({}))`
					select id from courses where id = ${courseId} and is_open = 1`;
				if (course === undefined) throw errors.closed({ courseId });
				await t.run`
					insert into enrolments (id, course_id, student, round, status)
					values (${enrolmentId}, ${courseId}, ${principal.subject}, 1, 'pending')`;
				t.enqueue.self.confirm({ enrolmentId, round: 1 }, { delayMs: 1_000 });
				return { enrolmentId };
			}),
		confirm: ({ enrolmentId, round }) =>
			tx(async (t) => {
				await t.run`
					update enrolments set status = 'confirmed'
					where id = ${enrolmentId} and round = ${round} and status = 'pending'`;
			}),
		drop: ({ enrolmentId }) =>
			tx(async (t) => {
				await t.run`update enrolments set status = 'cancelled' where id = ${enrolmentId} and status <> 'passed'`;
			}),
		finish: ({ courseId }) =>
			tx(async (t) => {
				await t.run`update courses set is_open = 0 where id = ${courseId}`;
				const passed = await t.all(Student)`
					update enrolments set status = 'passed' where course_id = ${courseId} and status in ('pending', 'confirmed')
					returning student`;
				for (const { student } of passed) t.enqueue.self.reward({ student });
			}),
		reward: ({ student }) =>
			tx(async (t) => {
				const member = await t.first(Points)`select points from members where student = ${student}`;
				if (member === undefined) return;
				await t.run`update members set points = ${member.points + 1} where student = ${student}`;
			}),
	},
}));

export default app('courses', [courses]);

import { contract } from 'flotilla';
import { z } from 'zod';

const ByEnrolment = z.object({ enrolmentId: z.string() });
const ByCourse = z.object({ courseId: z.string() });

export const Courses = contract('courses', {
	version: 1,
	commands: {
		join: { auth: 'user' },
		offer: { auth: 'user', output: ByCourse },
		enrol: { auth: 'user', input: ByCourse, output: ByEnrolment, errors: { closed: ByCourse } },
		drop: { auth: 'user', input: ByEnrolment },
		finish: { auth: 'user', input: ByCourse },
		confirm: { input: ByEnrolment.extend({ round: z.int() }) },
		reward: { input: z.object({ student: z.string() }) },
	},
});

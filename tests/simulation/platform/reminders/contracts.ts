import { contract } from 'flotilla';
import { z } from 'zod';

const Reminder = z.object({ id: z.string(), patient: z.string() });

/** Sends notifications to patients. */
export const Mailer = contract('mailer', {
	version: 1,
	commands: { remind: { input: Reminder } },
});

/** Knows the appointments, and reminds patients of them. */
export const Appointments = contract('appointments', {
	version: 1,
	commands: {
		book: { input: Reminder.extend({ remindAfterMs: z.int().min(0) }) },
		/** Opens the practice: once in every period of `openEveryMs`. */
		open: {},
	},
});

export const openEveryMs = 4_000;

import { contract } from 'flotilla';
import { z } from 'zod';

const ById = z.object({ id: z.uuid() });
const AboutVisit = z.object({ visitId: z.uuid() });

const NewSlot = z.object({
	therapist: z.string().min(1).max(60),
	startsAtMs: z.int().min(0),
	minutes: z.int().min(15).max(120),
});
export const Slot = NewSlot.extend({ id: z.uuid() });

/** The hours of the therapists of a physiotherapy clinic. */
export const Calendar = contract('calendar', {
	version: 1,
	queries: {
		free: { output: z.object({ slots: z.array(Slot) }), http: 'GET /slots', auth: 'user' },
	},
	commands: {
		open: {
			input: NewSlot,
			output: Slot,
			errors: { overlaps: ById },
			http: 'POST /slots',
			auth: 'staff',
		},
		withdraw: {
			input: ById,
			errors: { notFound: ById },
			http: 'DELETE /slots/{id}',
			auth: 'staff',
		},
		hold: {
			input: AboutVisit.extend({ slotId: z.uuid() }),
			output: Slot,
			errors: { unavailable: ById },
		},
		release: { input: AboutVisit },
	},
	events: { withdrawn: { data: AboutVisit.extend({ slotId: z.uuid() }), key: 'slotId' } },
});

export const Referral = z.object({
	id: z.uuid(),
	status: z.enum(['submitted', 'approved', 'lapsed']),
	sessions: z.int(),
	sessionsLeft: z.int(),
});

/** A doctor's referral covers a number of sessions, once the clinic has approved it. */
export const Referrals = contract('referrals', {
	version: 1,
	queries: {
		get: {
			input: ById,
			output: Referral,
			errors: { notFound: ById },
			http: 'GET /referrals/{id}',
			auth: 'user',
		},
	},
	commands: {
		submit: {
			input: z.object({ doctor: z.string().min(1).max(60), sessions: z.int().min(1).max(12) }),
			output: Referral,
			http: 'POST /referrals',
			auth: 'user',
		},
		approve: {
			input: ById,
			errors: { notPending: ById },
			http: 'POST /referrals/{id}/approve',
			auth: 'staff',
		},
		lapse: { input: ById },
		use: { input: AboutVisit.extend({ referralId: z.uuid() }), errors: { notCovered: ById } },
		giveBack: { input: AboutVisit },
	},
});

export const Visit = z.object({
	id: z.uuid(),
	slotId: z.uuid(),
	startsAtMs: z.int(),
	status: z.enum(['booked', 'attended', 'missed', 'cancelled']),
});

export const Visits = contract('visits', {
	version: 1,
	queries: {
		mine: { output: z.object({ visits: z.array(Visit) }), http: 'GET /visits', auth: 'user' },
	},
	commands: {
		book: {
			input: z.object({ slotId: z.uuid(), referralId: z.uuid() }),
			output: Visit,
			errors: { slotUnavailable: ById, notCovered: ById },
			http: 'POST /visits',
			auth: 'user',
		},
		cancel: {
			input: ById,
			errors: { notBooked: ById },
			http: 'POST /visits/{id}/cancel',
			auth: 'user',
		},
		checkIn: {
			input: ById,
			errors: { notBooked: ById },
			http: 'POST /visits/{id}/check-in',
			auth: 'staff',
		},
		markMissed: { input: ById },
	},
	events: { cancelled: { data: AboutVisit, key: 'visitId' } },
});

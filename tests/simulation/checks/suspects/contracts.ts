import { contract } from 'flotilla';
import { z } from 'zod';

const ById = z.object({ id: z.string() });
const byId = { input: ById };
const booking = { ...byId, errors: { soldOut: ById } };

export const Seats = contract('seats', {
	version: 1,
	commands: {
		take: booking,
		giveBack: byId,
		charge: { input: ById.extend({ amount: z.int() }) },
		grow: { ...byId, idempotent: true },
	},
});

export const Bookings = contract('bookings', {
	version: 1,
	commands: {
		ping: { auth: 'public' },
		create: byId,
		confirm: byId,
		leave: byId,
		hold: byId,
		expire: byId,
		ask: byId,
		queue: byId,
		offer: byId,
		lapse: byId,
		apply: byId,
		review: byId,
		withdraw: byId,
		book: booking,
		issue: { ...byId, auth: 'clerk' },
	},
	events: { confirmed: { data: ById, key: 'id' } },
});

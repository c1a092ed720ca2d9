import { contract } from 'flotilla';
import { z } from 'zod';

const Leg = z.object({ trip: z.string(), leg: z.enum(['out', 'back']) });
/** The ids of trips, one for each seat, payment or record. */
const Rows = z.array(z.object({ trip: z.string() }));
const Payment = z.object({ trip: z.string(), traveller: z.string(), amount: z.int() });

/** Holds the seats of trips. The way out is kept as long as there is one back. */
export const Seats = contract('seats', {
	version: 1,
	queries: { held: { output: Rows } },
	commands: {
		hold: { input: Leg, output: z.object({ seat: z.string() }) },
		release: { input: z.object({ seat: z.string() }) },
	},
});

/** Has the money of the travellers. */
export const Purses = contract('purses', {
	version: 1,
	queries: { paid: { output: Rows } },
	commands: {
		charge: { input: Payment, errors: { tooPoor: z.object({ left: z.int() }) } },
		refund: { input: Payment },
	},
});

const Trip = z.object({ id: z.string(), traveller: z.string(), amount: z.int() });

/** Books trips: two seats and a payment, or nothing. */
export const Trips = contract('trips', {
	version: 1,
	queries: { recorded: { output: Rows } },
	commands: {
		book: {
			input: Trip,
			output: z.object({ id: z.string(), seats: z.array(z.string()) }),
			errors: { declined: z.object({ left: z.int() }) },
		},
		/** Books a trip that a guide has to accept within some seconds. */
		guide: {
			input: Trip,
			output: z.object({ id: z.string(), guide: z.string() }),
			errors: { noGuide: z.object({ id: z.string() }) },
		},
		accept: { input: z.object({ id: z.string(), guide: z.string() }) },
	},
});

/** How long a trip waits for a guide. */
export const guideWithinMs = 6_000;

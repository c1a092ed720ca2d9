import { contract } from 'flotilla';
import { z } from 'zod';

const None = z.object({});
const ByFlight = z.object({ flightId: z.uuid() });
const ByBooking = z.object({ bookingId: z.uuid() });
const ByHold = z.object({ holdId: z.uuid() });
const Cabin = z.enum(['economy', 'business']);
const airport = z.enum(['AMS', 'LIS', 'OSL', 'VIE']);
const Route = z.object({
	origin: airport,
	destination: airport,
	distanceMiles: z.int().min(100).max(3_000),
});
export const Flight = Route.extend({
	id: z.uuid(),
	status: z.enum(['scheduled', 'departed', 'cancelled']),
	seatsLeft: z.int(),
});

export const Flights = contract('flights', {
	version: 1,
	queries: { list: { output: z.array(Flight), http: 'GET /flights', auth: 'public' } },
	commands: {
		schedule: {
			input: Route.extend({
				economySeats: z.int().min(1).max(60),
				businessSeats: z.int().min(0).max(8),
			}),
			output: Flight,
			http: 'POST /flights',
			auth: 'operator',
		},
		close: {
			input: ByFlight.extend({ status: z.enum(['departed', 'cancelled']) }),
			errors: { notScheduled: None },
			http: 'POST /flights/{flightId}/close',
			auth: 'operator',
		},
		holdSeat: {
			input: ByHold.extend({ flightId: z.uuid(), cabin: Cabin }),
			output: z.object({ seat: z.int() }),
			errors: { notScheduled: None, soldOut: None },
		},
		releaseSeat: { input: ByHold },
	},
	events: {
		departed: { data: ByFlight.extend({ distanceMiles: z.int() }), key: 'flightId' },
		cancelled: { data: ByFlight, key: 'flightId' },
	},
});

export const Booking = z.object({
	id: z.uuid(),
	flightId: z.uuid(),
	cabin: Cabin,
	seat: z.int(),
	status: z.enum(['confirmed', 'cancelled', 'flown']),
});

export const Bookings = contract('bookings', {
	version: 1,
	queries: { mine: { output: z.array(Booking), http: 'GET /bookings', auth: 'user' } },
	commands: {
		book: {
			input: ByFlight.extend({ cabin: Cabin }),
			output: Booking,
			errors: { noSeat: None, alreadyBooked: None },
			http: 'POST /bookings',
			auth: 'user',
		},
		upgrade: {
			input: ByBooking,
			output: Booking,
			errors: { notFound: None, notUpgradable: None, noSeat: None, tooFewMiles: None },
			http: 'POST /bookings/{bookingId}/upgrade',
			auth: 'user',
		},
		cancel: {
			input: ByBooking,
			errors: { notFound: None, notCancellable: None },
			http: 'POST /bookings/{bookingId}/cancel',
			auth: 'user',
		},
	},
	events: {
		flown: { data: ByBooking.extend({ passenger: z.string(), miles: z.int() }), key: 'bookingId' },
	},
});

export const Account = z.object({ memberId: z.string(), balanceMiles: z.int() });
const Amount = z.object({
	memberId: z.string().min(1).max(100),
	miles: z.int().min(1).max(10_000),
});

export const Loyalty = contract('loyalty', {
	version: 1,
	queries: {
		account: { output: Account, errors: { notFound: None }, http: 'GET /account', auth: 'user' },
	},
	commands: {
		join: { output: Account, errors: { alreadyMember: None }, http: 'POST /account', auth: 'user' },
		gift: {
			input: Amount,
			errors: { notFound: None, tooFewMiles: None },
			http: 'POST /gifts',
			auth: 'user',
		},
		redeem: { input: Amount.extend({ redemptionId: z.uuid() }), errors: { tooFewMiles: None } },
		refund: { input: z.object({ redemptionId: z.uuid() }) },
	},
});

import { contract } from 'flotilla';
import { z } from 'zod';

// Operations without `http` are for other services and for jobs.

const stationId = z.string().regex(/^[a-z][a-z0-9-]{1,29}$/);
/** The number that is painted on the frame. */
const bikeId = z.string().regex(/^B\d{4}$/);
const rideId = z.uuid();
const rider = z.string().regex(/^[^\p{Cc}\p{Cs}]{1,255}$/u);

const ByStation = z.object({ stationId });
const ByBike = z.object({ bikeId });
const Place = z.object({ bikeId, stationId });
const Station = z.object({ stationId, capacity: z.int().min(1).max(60) });
export const Bike = z.object({ bikeId, state: z.enum(['available', 'reserved', 'riding']) });

export const Bikes = contract('bikes', {
	version: 1,
	queries: {
		station: {
			input: ByStation,
			output: Station.extend({ bikes: z.array(Bike) }),
			errors: { notFound: ByStation },
			http: 'GET /stations/{stationId}',
			auth: 'public',
		},
	},
	commands: {
		addStation: {
			input: Station,
			output: Station,
			errors: { conflict: ByStation },
			http: 'POST /stations',
			auth: 'operator',
		},
		addBike: {
			input: Place,
			output: Bike,
			errors: { conflict: ByBike, noFreeDock: ByStation },
			http: 'POST /bikes',
			auth: 'operator',
		},
		reserve: {
			input: ByBike,
			output: z.object({ bikeId, until: z.iso.datetime() }),
			errors: { unavailable: ByBike },
			http: 'POST /bikes/{bikeId}/reservation',
			auth: 'rider',
		},
		dock: {
			description: 'A station reports a bike in a dock: after a ride, or when staff have moved it.',
			input: Place,
			errors: { notFound: ByBike, noFreeDock: ByStation },
			http: 'POST /stations/{stationId}/dockings',
			auth: 'station',
		},
		expireReservation: { input: z.object({ bikeId, reservationId: z.uuid() }) },
		unlock: { input: z.object({ bikeId, rideId, rider }), errors: { unavailable: ByBike } },
	},
	events: { docked: { data: Place.extend({ lastRideId: rideId.optional() }), key: 'bikeId' } },
});

const Balance = z.object({ balanceMinor: z.int() });
export const Wallet = Balance.extend({ heldMinor: z.int().min(0) });
const Payment = z.object({ paymentId: z.string().regex(/^pay_[A-Za-z0-9]{4,32}$/) });

export const Wallets = contract('wallets', {
	version: 1,
	queries: { mine: { output: Wallet, http: 'GET /wallet', auth: 'rider' } },
	commands: {
		topUp: {
			input: Payment.extend({ amountMinor: z.int().min(500).max(10_000) }),
			output: Balance,
			errors: { alreadyCredited: Payment },
			http: 'POST /wallet/top-ups',
			auth: 'rider',
		},
		holdDeposit: { input: z.object({ rideId, rider }), errors: { lowBalance: z.object({}) } },
		releaseDeposit: { input: z.object({ rideId }) },
	},
	events: { booked: { data: Balance.extend({ rider, entryId: z.string() }), key: 'rider' } },
});

const fareMinor = z.int().min(0);
export const Ride = z.object({
	rideId,
	bikeId,
	state: z.enum(['riding', 'ended']),
	fareMinor: fareMinor.optional(),
});
export const Usage = z.object({ bikeId, rides: z.int(), minutes: z.int() });

export const Rides = contract('rides', {
	version: 1,
	queries: {
		home: {
			output: Balance.extend({ rides: z.array(Ride) }),
			http: 'GET /home',
			auth: 'rider',
		},
		mostUsed: { output: z.array(Usage), http: 'GET /reports/most-used', auth: 'operator' },
	},
	commands: {
		start: {
			input: ByBike,
			output: z.object({ rideId }),
			errors: { alreadyRiding: z.object({}), lowBalance: z.object({}), unavailable: ByBike },
			http: { route: 'POST /rides', status: 201 },
			auth: 'rider',
		},
	},
	events: {
		ended: {
			data: z.object({ rideId, rider, bikeId, minutes: z.int().min(0), fareMinor }),
			key: 'rideId',
		},
	},
});

import { z } from 'zod';
import { type AdminContract, type AdminOperation, adminContract } from '../../admin/contract.ts';
import { NoInput, objectOf, type SchemaOf } from '../../admin/schemas.ts';

/** A subscriber of the log of a service, and its backlog. */
export interface ReaderStatus {
	/** The subscribing service. */
	readonly reader: string;
	/** The number of undelivered events, without those of parked keys. */
	readonly waiting: number;
	/** When the oldest of them was emitted, in milliseconds since 1970. */
	readonly oldestAtMs?: number | undefined;
	/** The number of parked keys. */
	readonly parked: number;
	readonly position: number;
	readonly renewedAtMs: number;
}

/** An ordering key whose first event keeps failing in a subscriber. */
export interface ParkedKeyStatus {
	readonly reader: string;
	readonly key: string;
	/** The position of the first event that the subscriber has not processed. */
	readonly position: number;
	/** The number of failed attempts; 0 if the key is parked only because many events wait. */
	readonly attempts: number;
	readonly nextAtMs: number;
	readonly error: string;
}

/** An event in the log of a service. Personal fields are left out. */
export interface LoggedEvent {
	readonly position: number;
	readonly id: string;
	/** `orders@1/placed` */
	readonly event: string;
	readonly orderingKey: string;
	/** JSON. */
	readonly data: string;
	readonly schemaVersion?: number | undefined;
	/** The trace and principal of the emitting call, as JSON. */
	readonly context: string;
	readonly emittedAtMs: number;
}

/** Selects events. */
export interface LogFilter {
	/** Only the events with this ordering key. */
	readonly key?: string | undefined;
	/** Start with the last this many events of each log, instead of its beginning. */
	readonly last?: number | undefined;
}

/** The schema of a `ReaderStatus`. */
export const ReaderStatus: SchemaOf<ReaderStatus> = objectOf<ReaderStatus>({
	reader: z.string(),
	waiting: z.int(),
	oldestAtMs: z.number().optional(),
	parked: z.int(),
	position: z.int(),
	renewedAtMs: z.number(),
});

/** The schema of a `ParkedKeyStatus`. */
export const ParkedKeyStatus: SchemaOf<ParkedKeyStatus> = objectOf<ParkedKeyStatus>({
	reader: z.string(),
	key: z.string(),
	position: z.int(),
	attempts: z.int(),
	nextAtMs: z.number(),
	error: z.string(),
});

const LoggedEvent = objectOf<LoggedEvent>({
	position: z.int(),
	id: z.string(),
	event: z.string(),
	orderingKey: z.string(),
	data: z.string(),
	schemaVersion: z.int().optional(),
	context: z.string(),
	emittedAtMs: z.number(),
});

const reader = z.string().describe('The subscribing service.');
const key = z.string().describe('An ordering key.');

/** The admin operations behind `flotilla events`. The `service` of a call or an item is the emitting one. */
export const EventsAdmin: AdminContract<{
	scope: 'service';
	queries: {
		readers: AdminOperation<NoInput, ReaderStatus>;
		log: AdminOperation<LogFilter, LoggedEvent>;
		parked: AdminOperation<
			{ reader?: string | undefined; key?: string | undefined },
			ParkedKeyStatus
		>;
	};
	commands: {
		retry: AdminOperation<
			{ reader: string; key?: string | undefined },
			{ reader: string; keys: number }
		>;
		drop: AdminOperation<{ reader: string; key: string }, LoggedEvent>;
	};
}> = adminContract('events', {
	scope: 'service',
	queries: {
		readers: {
			description: 'List the subscribers of each event log, with their backlog.',
			input: NoInput,
			output: ReaderStatus,
		},
		log: {
			description: 'List events, oldest first.',
			input: objectOf<LogFilter>({
				key: key.optional(),
				last: z
					.int()
					.min(1)
					.optional()
					.describe('Start this many events before the end of each log.'),
			}),
			output: LoggedEvent,
		},
		parked: {
			description: 'List the ordering keys whose first event keeps failing.',
			input: z.object({ reader: reader.optional(), key: key.optional() }),
			output: ParkedKeyStatus,
		},
	},
	commands: {
		retry: {
			description: 'Retry the parked keys of a subscriber now, or one of them.',
			input: z.object({ reader, key: key.optional() }),
			output: z.object({ reader, keys: z.int() }),
		},
		drop: {
			description: 'Skip the event that blocks a parked key. The subscriber never gets it.',
			requiresService: true,
			input: z.object({ reader, key }),
			output: LoggedEvent,
		},
	},
});

import { z } from 'zod';
import { type AdminContract, type AdminOperation, adminContract } from '../../../admin/contract.ts';
import { NoInput, objectOf, type SchemaOf } from '../../../admin/schemas.ts';

/** A subscriber of the log of a service, and its backlog. */
export interface ReaderStatus {
	/** The subscribing service. */
	readonly reader: string;
	/** The number of undelivered events, without those of failed and backlogged keys. */
	readonly waiting: number;
	/** When the oldest of them was emitted, in milliseconds since 1970. */
	readonly oldestAtMs?: number | undefined;
	/** The number of ordering keys whose next event is `retrying` or `failed`. */
	readonly failedKeys: number;
	/** The number of other ordering keys that are behind `position` and are catching up. */
	readonly backloggedKeys: number;
	readonly position: number;
	readonly renewedAtMs: number;
}

/** An event in the log of a service. Personal fields are left out. */
export interface LoggedEvent {
	readonly position: number;
	readonly id: string;
	/** `orders@1/placed` */
	readonly event: string;
	readonly orderingKey: string;
	/** The tenant of the emitting call. */
	readonly tenant?: string | undefined;
	/** JSON. */
	readonly data: string;
	readonly schemaVersion?: number | undefined;
	/** The trace and principal of the emitting call, as JSON. */
	readonly context: string;
	readonly emittedAtMs: number;
}

/** Selects events. */
export interface LogFilter {
	/** Only the events with this ordering key, in any tenant. */
	readonly key?: string | undefined;
	/** Start with the last this many events of each log, instead of its beginning. */
	readonly last?: number | undefined;
}

/** The schema of a `ReaderStatus`. */
export const ReaderStatus: SchemaOf<ReaderStatus> = objectOf<ReaderStatus>({
	reader: z.string(),
	waiting: z.int(),
	oldestAtMs: z.number().optional(),
	failedKeys: z.int(),
	backloggedKeys: z.int(),
	position: z.int(),
	renewedAtMs: z.number(),
});

const LoggedEvent = objectOf<LoggedEvent>({
	position: z.int(),
	id: z.string(),
	event: z.string(),
	orderingKey: z.string(),
	tenant: z.string().optional(),
	data: z.string(),
	schemaVersion: z.int().optional(),
	context: z.string(),
	emittedAtMs: z.number(),
});

/** The admin operations behind `flotilla events`. The `service` of a call or an item is the emitting one. */
export const EventsAdmin: AdminContract<{
	scope: 'service';
	queries: {
		readers: AdminOperation<NoInput, ReaderStatus>;
		log: AdminOperation<LogFilter, LoggedEvent>;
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
				key: z.string().optional().describe('An ordering key.'),
				last: z
					.int()
					.min(1)
					.optional()
					.describe('Start this many events before the end of each log.'),
			}),
			output: LoggedEvent,
		},
	},
});

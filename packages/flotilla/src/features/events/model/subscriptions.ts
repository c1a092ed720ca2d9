import { eventLimits } from '../limits.ts';
import type { RetryPolicies } from './event-messages.ts';

/** A service that reads the log of another one. */
export interface Reader {
	/** The name of the service. */
	readonly reader: string;
	/** The major version of the emitter's contract in its last renewal. */
	readonly emitterVersion: number | undefined;
	/** The lasting addresses of the subscribed events; `undefined` until a process of the service has announced them. */
	readonly events: readonly string[] | undefined;
	/** The reader has seen all events up to this position, except those of parked keys. */
	readonly position: number;
	/** The time of its last renewal, on the wall clock. */
	readonly renewedAtMs: number;
	/** Those of its last renewal. */
	readonly retry: RetryPolicies;
}

/** The subscriptions of a service, as announced by one of its processes. */
export interface Subscription {
	/** The name of the service. */
	readonly subscriber: string;
	/** The major version of its contract of the emitter. */
	readonly emitterVersion?: number | undefined;
	/** Lasting addresses, as in `known` and `retry`. */
	readonly events: readonly string[];
	/** All events in its contract of the emitter. It has decided against those that `events` lacks. */
	readonly known?: readonly string[] | undefined;
	readonly retry?: RetryPolicies | undefined;
}

/** The time of the last renewal, by address of the event. */
export type Renewals = Readonly<Record<string, number>>;

/** The row of a reader. */
export interface ReaderRow {
	readonly position: number;
	readonly renewals: Renewals;
	/** The events that some version of the reader has had in its contract. */
	readonly known: readonly string[];
	/** The subscriptions with which the cursor has moved last. */
	readonly cursorEvents: readonly string[];
	/** The retry policies as JSON. */
	readonly retry: string | undefined;
	/** Set by a renewal. */
	readonly emitterVersion?: number | undefined;
}

/** The row of a reader after a renewal, and the addresses of the events for which something has changed. */
export interface Renewal {
	readonly row: ReaderRow;
	/** No version of the reader has had them in its contract before. */
	readonly learned: readonly string[];
	/** The learned ones to which it does not subscribe. */
	readonly declined: readonly string[];
	/** It has begun to subscribe to them. */
	readonly added: readonly string[];
	/** Their subscriptions were not renewed in time. */
	readonly expired: readonly string[];
}

/**
 * During a rolling update, the processes of a service may subscribe to different events. So a subscription stays for
 * `eventLimits.subscriptionTtlMs` after its last renewal.
 */
export function renewalOf(
	row: ReaderRow,
	{ events, known = [], retry, emitterVersion }: Subscription,
	nowMs: number,
): Renewal {
	const learned = [...new Set([...known, ...events])].filter((event) => !row.known.includes(event));
	const declined = learned.filter((event) => !events.includes(event));
	const others = Object.entries(row.renewals).filter(
		([event]) => !events.includes(event) && !declined.includes(event),
	);
	const kept = others.filter(([, atMs]) => atMs >= nowMs - eventLimits.subscriptionTtlMs);
	const expired = others.filter((one) => !kept.includes(one)).map(([event]) => event);
	const added = events.filter((event) => !(event in row.renewals));
	const renewals = Object.fromEntries([...kept, ...events.map((event) => [event, nowMs] as const)]);
	const renewed = {
		...row,
		emitterVersion,
		renewals,
		known: [...row.known, ...learned],
		retry: retry && JSON.stringify(retry),
	};
	return { row: renewed, learned, declined, added, expired };
}

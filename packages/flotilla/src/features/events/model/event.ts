import type { LoggedType } from '../../../contract/compile-events.ts';

/** An event as emitted by its transaction. */
export interface LogEvent {
	readonly id: string;
	/** The address of the event: `orders@1/placed`. */
	readonly event: string;
	/** With its tenant: see `storedId`. */
	readonly orderingKey: string;
	/** The data in wire form, as JSON. */
	readonly data: string;
	/** The schema version of the data, from 1; absent if an earlier release stored it and the version is unknown. */
	readonly schemaVersion?: number | undefined;
	/** The trace and principal of the emitting call, as JSON. */
	readonly context: string;
	readonly emittedAtMs: number;
	/** The owner of `personal`. */
	readonly person?: string;
	/** The personal fields, encrypted. `data` lacks them: see `revealPersonal`. */
	readonly personal?: string;
}

/** A validated event. Its data still has the personal fields. */
export interface EmittedEvent {
	readonly type: LoggedType;
	readonly event: LogEvent;
	/** The tenant of its person. */
	readonly tenant: string | undefined;
}

/** An event of an aggregate. The log keeps it forever. */
export interface StreamEvent extends LogEvent {
	/** The name of the aggregate and an id: `order/17`. */
	readonly stream: string;
	/** Its number in the stream: 1, 2, 3 and so on. */
	readonly version: number;
	/** Covers this event and all earlier ones of the stream. */
	readonly hash: string;
}

export interface StoredEvent extends LogEvent {
	/** Positions begin at 1, and may have gaps. A transaction that follows another gets higher ones; concurrent ones get either order. */
	readonly position: number;
}

/** The name in the address of an event. It outlives the version of the contract. */
export function eventName(address: string): string {
	return address.slice(address.indexOf('/') + 1);
}

/** The part of an event that depends on the version. */
export type EventForm = Pick<LogEvent, 'event' | 'data' | 'schemaVersion'>;

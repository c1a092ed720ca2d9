import type { TenantOptions } from '../context/tenant-ids.ts';
import type { Contract } from '../contract/contract.ts';
import type { OutputOf, Schema } from '../contract/schema.ts';

/** The events of a contract, by name. */
export type EventsOf<C> = C extends Contract<string, infer D> ? NonNullable<D['events']> : never;

/** The data of an event, as its readers get it. */
export type DataOf<E> = E extends { readonly data: infer S extends Schema } ? OutputOf<S> : never;

/** Where an event reader starts. */
export type ReadStart =
	/** With the oldest event that the log has kept, or with the next new one. */
	| 'start'
	| 'now'
	/** With the event at this position, from 1. */
	| { readonly position: number }
	/** With the first event that was emitted at this time or later. */
	| { readonly time: Date }
	/** After the event that had this token. */
	| { readonly token: string };

/** Selects the events that `events()` returns: those of one tenant, or with `allTenants` those of all. */
export interface EventReaderOptions<Name = string> extends TenantOptions {
	readonly from: ReadStart;
	/** The names of the events to read. Default: all. */
	readonly only?: readonly Name[];
	/** The ordering key of the events to read. Default: all keys. An explicit `undefined` is a `TypeError`. */
	readonly key?: string;
	/** Ends the reader when it aborts. The end of the surrounding call does so too. */
	readonly signal?: AbortSignal;
}

/** An event as the log recorded it. */
export interface RecordedEvent<Name = string, Data = unknown> {
	readonly name: Name;
	readonly data: Data;
	/** The ordering key. */
	readonly key: string;
	readonly id: string;
	/** The position in the log of its service. */
	readonly position: number;
	/** Resumes a reader after this event, or makes a `read` wait for it. */
	readonly token: string;
	/** The time of emission, in milliseconds since the Unix epoch. */
	readonly emittedAtMs: number;
	/** The tenant of the emitting command; `undefined` if its caller had none. */
	readonly tenant: string | undefined;
}

/** A service whose log can be read. */
export interface EventSource<C> {
	/**
	 * Reads events in the order of the log, each once: first the stored ones, then new ones. It reads only as
	 * fast as its consumer, and waits while the service is unavailable. A caller gets the events of its tenant, and
	 * those that are declared with `allTenants`. Code without a caller, such as `start` or a leader, gets all.
	 *
	 * @throws {FlotillaError} `FLOTILLA_POSITION_INVALID`: the log never had that start.
	 *   `FLOTILLA_POSITION_EXPIRED`: the log has deleted events that the reader has not read yet.
	 *   `FLOTILLA_TENANT_REQUIRED`: a call without a tenant has reached the event of one.
	 */
	events<Name extends keyof EventsOf<C> = keyof EventsOf<C>>(
		options: EventReaderOptions<Name>,
	): AsyncIterable<{ [One in Name]: RecordedEvent<One, DataOf<EventsOf<C>[One]>> }[Name]>;
}

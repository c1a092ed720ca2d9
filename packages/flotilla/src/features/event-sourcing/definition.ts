import type { Cause } from '../../context/cause.ts';
import type { Principal } from '../../context/principal.ts';
import type { TenantOptions } from '../../context/tenant-ids.ts';
import type { EventDefinition } from '../../contract/definition.ts';
import type { InputOf, OutputOf, Schema } from '../../contract/schema.ts';
import type { Reader, Writer } from '../../database/session/session.ts';
import type { AnyAggregate } from '../../service/service.ts';
import type { StateChange } from './state-changes.ts';

/** An event of an aggregate: an object schema, alone or with the options that events of contracts have. */
export type AggregateEvent =
	Schema | Pick<EventDefinition, 'data' | 'from' | 'unversioned' | 'personal'>;

export type AggregateEvents = Readonly<Record<string, AggregateEvent>>;

type SchemaOf<E> = E extends Schema
	? E
	: E extends { readonly data: infer S extends Schema }
		? S
		: never;

/** The state of an aggregate, its events, and how each event changes the state. */
export interface AggregateDefinition<S extends Schema, E extends AggregateEvents> {
	/** Checks the state after each change. The state is plain JSON: the schema converts nothing. */
	readonly state: S;
	/** The state of an aggregate without events. */
	readonly initial: NoInfer<OutputOf<S>>;
	/**
	 * The events by name. One with the name of an event of the service's contract is that event, needs the same schema,
	 * and reaches its subscribers. All others are private.
	 */
	readonly events: E;
	/** For each event, a pure function that returns the next state. It must not throw: the event has happened. */
	readonly evolve: NoInfer<{
		readonly [Name in keyof E]: (
			state: OutputOf<S>,
			data: OutputOf<SchemaOf<E[Name]>>,
		) => OutputOf<S>;
	}>;
	/** The names of events that old histories still have, and that no longer change the state. */
	readonly retired?: readonly string[];
	/**
	 * Keeps snapshots across releases, until this number or the source text of this definition changes. You must then raise it
	 * when a function or constant changes that `evolve` refers to. Default: each release makes its own snapshots.
	 */
	readonly revision?: number;
	/** Whether all tenants share its ids. Its events in the contract must say the same. Default: each tenant has its own. */
	readonly allTenants?: boolean;
}

/** An event to append: an object with its name as the only key, such as `{ paid: { by } }`. */
export type NewEvent<E extends AggregateEvents> = {
	[Name in keyof E]: { readonly [Only in Name]: InputOf<SchemaOf<E[Name]>> };
}[keyof E];

/** A state, and the number of events that led to it: 0 for an aggregate that does not exist. */
export interface Versioned<State> {
	readonly state: State;
	readonly version: number;
}

/** A point in the past of an aggregate: after this version, or after the last event up to this time. */
export type Moment = { readonly version: number } | { readonly time: Date };

/** A page of a history. */
export interface HistoryPage extends Pick<TenantOptions, 'tenant'> {
	/** The version before the first wanted one. Default: 0. */
	readonly after?: number | undefined;
	/** The maximum number of entries, 0 to 100. Default: 100. */
	readonly count?: number | undefined;
}

/** One event of an aggregate's history, for an audit. */
export interface HistoryEntry {
	readonly version: number;
	readonly id: string;
	readonly name: string;
	/** The data in today's form, without the fields of erased persons. */
	readonly data: unknown;
	/** The time in milliseconds since 1970. It never decreases within a history. */
	readonly atMs: number;
	/** The authenticated caller; `undefined` for an anonymous one. */
	readonly actor: Principal | undefined;
	readonly cause: Cause | undefined;
	/** The id of the trace, which all consequences of one request share, in all services. */
	readonly correlation: string | undefined;
	/** The differences that the event made to the state. */
	readonly changes: readonly StateChange[];
}

/**
 * Things of one kind whose state is the sum of their events. Each has an `id` of 1 to 255 characters, and a history in
 * the log of its service. All methods reject with `FLOTILLA_AGGREGATE_UNREADABLE` if the code cannot read a stored event,
 * and with `FLOTILLA_UNAVAILABLE` if a newer instance has stored one with a newer schema version. An id belongs to its
 * tenant: code without one gets `FLOTILLA_TENANT_REQUIRED` for an id that only a tenant has, unless it passes `tenant`.
 */
export interface Aggregate<State, E extends AggregateEvents> extends AnyAggregate {
	/**
	 * Loads the state, calls `decide`, and appends the events that it returns. If another transaction changes the aggregate
	 * concurrently, this one runs again. Rejects with `FLOTILLA_OUTPUT_INVALID` if an event or the new state is invalid or
	 * too long; no event is appended then.
	 *
	 * @param decide Synchronous. It rejects the change by throwing a declared error.
	 * @param options.expect The version that the caller has seen; 0 for a new aggregate. At any other version the command
	 *   fails with `stale` and `{ id, version }`, an error that its contract must declare.
	 * @returns The state after the events.
	 */
	change(
		t: Writer,
		id: string,
		decide: (state: State, version: number) => readonly NewEvent<E>[],
		options?: { readonly expect?: number | undefined } & Pick<TenantOptions, 'tenant'>,
	): Promise<Versioned<State>>;

	/** Returns the current state, or that of a moment. A moment in the future gives the current one. */
	at(
		t: Reader,
		id: string,
		moment?: Moment,
		options?: Pick<TenantOptions, 'tenant'>,
	): Promise<Versioned<State>>;

	/** Returns events with their actors, causes and effects, the oldest first. */
	history(t: Reader, id: string, page?: HistoryPage): Promise<readonly HistoryEntry[]>;
}

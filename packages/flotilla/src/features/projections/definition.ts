import type { EventType } from '../../contract/compile-events.ts';
import type { Writer } from '../../database/session/session.ts';
import type { Sql } from '../../database/statements/sql.ts';
import type { DataOf, EventsOf } from '../../service/event-stream.ts';
import type { AnyProjection, Service } from '../../service/service.ts';
import type { Needs } from '../../service/transaction.ts';
import type { RetryPolicy } from '../../work/retry-policy.ts';

/** A table of a projection, in the SQL that migrations have for both dialects. */
export interface ProjectionTable {
	/** Columns and constraints: `sku text primary key, units bigint not null`. */
	readonly columns: string;
	/** The columns of each index: `['units desc, sku']`. */
	readonly indexes?: readonly string[];
}

/** The event that a projection applies: the second argument of its handlers. */
export interface Projecting<Table extends string = string> {
	/** The transaction that also moves the cursor. It may run again, and has many events. */
	readonly t: Writer;
	/** The tables to write, which during a rebuild are not those that queries read. */
	readonly tables: Readonly<Record<Table, Sql>>;
	readonly id: string;
	/** The position of the event in the log of its service. */
	readonly position: number;
	/** The time of emission, in milliseconds since 1970. */
	readonly emittedAtMs: number;
	/** The tenant of the emitting command; `undefined` if its caller had none. */
	readonly tenant: string | undefined;
}

/** The tables of a projection, and how events change them. */
export interface ProjectionDefinition<Table extends string, From extends Needs> {
	/** 1 to 9_999. Raise it when tables or handlers change: the projection is then rebuilt. */
	readonly version: number;
	/** By name: 1 to 20 of `a-z`, `0-9` and `_`, starting with a letter. */
	readonly tables: Readonly<Record<Table, ProjectionTable>>;
	/** The emitters, by names of your choice: the service of the projection, or services that it needs. */
	readonly from: From;
	/** Handlers by emitter and event. They must depend only on the event and the tables. */
	readonly on: {
		readonly [Source in keyof From]: {
			readonly [Name in keyof EventsOf<From[Source]>]?: (
				data: DataOf<EventsOf<From[Source]>[Name]>,
				event: Projecting<Table>,
			) => unknown;
		};
	};
	/** By default unlimited attempts, with delays from 0.05 to 30 s. Later events wait. */
	readonly retry?: RetryPolicy;
	/** Whether it may do without events that a log has deleted. Default: it stops there, as at a failing event. */
	readonly allowMissingEvents?: boolean;
}

/** Keeps a projection up to date with events. A service lists it in `projections`. */
export interface Projection<Table extends string = string> extends AnyProjection {
	readonly version: number;
	/** The tables, for statements in `read` and `live`. */
	readonly tables: Readonly<Record<Table, Sql>>;
	readonly layout: Readonly<Record<string, ProjectionTable>>;
	/** By address of the event. */
	readonly handlers: ReadonlyMap<string, ProjectionHandler>;
	/** Its tables, its events and their schema versions, as its generations store them. */
	readonly definition: string;
	readonly retry: RetryPolicy | undefined;
	readonly allowMissingEvents: boolean;
}

/** A handler without its types, which the compiler checked at the definition. */
export interface ProjectionHandler {
	readonly type: EventType;
	readonly apply: (data: unknown, event: Projecting) => unknown;
}

/** The projections of a service. Only `projection()` creates the values of that option. */
export function projectionsOf({ projections = [] }: Service): readonly Projection[] {
	return projections as readonly Projection[];
}

import { tenantOf } from '../../context/origin.ts';
import { givenId, storedId } from '../../context/tenant-ids.ts';
import { isOfAnyTenant } from '../../database/migrations/tenant-ids.ts';
import { type Sql, sql } from '../../database/statements/sql.ts';
import type { Cryptography } from '../../host/cryptography.ts';
import type { SqlSession } from '../../host/database.ts';
import type { Service } from '../../service/service.ts';
import { eventLimits } from '../events/limits.ts';
import { type Arrival, arrivalAddress } from '../events/model/arrivals.ts';
import type { LogExtent } from '../events/model/epochs.ts';
import type { StoredEvent } from '../events/model/event.ts';
import { copyPattern } from '../events/model/moved-events.ts';
import { epochAt, epochsBetween, toEpochs } from '../events/store/epoch-table.ts';
import { horizonAfter } from '../events/store/horizon.ts';
import { columns, deletedUntil, toEvent } from '../events/store/log.ts';
import { revealPersonal } from '../events/store/secrets.ts';
import { streamingLimits } from './limits.ts';
import { asPublished, rowsOfEvents } from './published-events.ts';

export interface PageRequest {
	readonly after: number;
	/** The addresses of the wanted events. */
	readonly events: readonly string[];
	/** The ordering key to read. Default: all keys. */
	readonly key?: string | undefined;
	/** Leaves out the same `key` of other tenants. Default: that of all. */
	readonly tenant?: string | undefined;
	/** The most events, 1 to `eventLimits.readBatchSize`. */
	readonly count: number;
}

export type PageEvent = Pick<
	StoredEvent,
	'position' | 'id' | 'event' | 'orderingKey' | 'data' | 'schemaVersion' | 'emittedAtMs'
> & {
	/** The tenant of the emitting command. */
	readonly tenant: string | undefined;
};

/** A part of a log, from the position that was asked for to `until`. */
export interface Page extends LogExtent {
	readonly events: readonly PageEvent[];
	/** The log was read up to this position, which may be beyond the last of the events. */
	readonly until: number;
	/** The epoch of `head`. */
	readonly headEpoch: string;
	/** Only in the log of a sharded service. */
	readonly arrivals?: readonly Arrival[] | undefined;
}

/** Reads the next events in one statement. Their number, their bytes and the scanned rows are all bounded. */
export async function readPage(
	session: SqlSession,
	{ service, crypto }: { readonly service: Service; readonly crypto: Cryptography },
	request: PageRequest,
): Promise<Page> {
	const { after, events, key, count } = request;
	const ofKey = key === undefined ? sql`` : sql`and position in (${positionsOfKey(key, request)})`;
	const asked = sql`${rowsOfEvents(service, events)} ${ofKey}`;
	// These readers get the original of each copy, from the log of another shard.
	const wanted = service.sharded
		? sql`position > ${after} and (event = ${arrivalAddress} or ${asked} and context not like ${copyPattern})`
		: sql`position > ${after} and ${asked}`;
	const scanned =
		key === undefined ? eventLimits.readBatchSize : streamingLimits.eventsScannedPerKey;
	// Without `+ 0`, SQLite compiles the statement again for each value of the offset.
	const { rows } = await session.query(sql`
		with log as materialized (select ${horizonAfter(after)} as head), scan as materialized (
			select ${deletedUntil} as deleted_until, head, coalesce((
				select position from flotilla_log where position > ${after} and position <= head
				order by position limit 1 offset ${scanned - 1} + 0), head) as scanned_until
			from log
		), bounds as materialized (
			select deleted_until, head, coalesce((
				select min(position) from (
					select position, count(*) over so_far as events,
						sum(octet_length(data) + coalesce(octet_length(personal), 0)) over so_far as bytes
					from flotilla_log where ${wanted} and position <= (select scanned_until from scan)
					window so_far as (order by position rows unbounded preceding)
				) as sums where events >= ${count} or bytes >= ${streamingLimits.pageBytes}), scanned_until) as read_until
			from scan
		), extent as materialized (
			select bounds.*, ${epochAt(sql`head`)} as head_epoch, ${epochsBetween(after, sql`read_until`)} as epochs
			from bounds
		)
		select extent.*, page.* from extent left join (
			select ${columns} from flotilla_log where ${wanted} and position <= (select read_until from bounds)
		) as page on 1 = 1
		order by page.position`);
	const stored = rows
		.filter(({ position, event }) => position !== null && event !== arrivalAddress)
		.map(toEvent);
	const found = await revealPersonal(session, crypto, stored);
	return {
		events: found.map((event) =>
			forReaders(asPublished(service, { ...event, orderingKey: givenId(event.orderingKey) })),
		),
		until: Math.max(after, Number(rows[0]?.read_until)),
		first: Number(rows[0]?.deleted_until) + 1,
		head: Number(rows[0]?.head),
		headEpoch: String(rows[0]?.head_epoch),
		epochs: toEpochs(rows[0]?.epochs),
		arrivals:
			service.sharded &&
			rows
				.filter(({ event }) => event === arrivalAddress)
				.map(({ position, data }) => ({ ...JSON.parse(String(data)), position: Number(position) })),
	};
}

/** Each part of the union uses the index of keys. */
function positionsOfKey(key: string, { after, tenant }: PageRequest): Sql {
	const scanned = sql`
		select position from flotilla_log where position > ${after} and position <= (select scanned_until from scan)`;
	const ofTenants =
		tenant === undefined
			? isOfAnyTenant(sql`ordering_key`, key)
			: sql`ordering_key = ${storedId(tenant, key)}`;
	return sql`${scanned} and ordering_key = ${storedId(undefined, key)} union all ${scanned} and ${ofTenants}`;
}

function forReaders({
	position,
	id,
	event,
	orderingKey,
	data,
	schemaVersion,
	emittedAtMs,
	context,
}: StoredEvent): PageEvent {
	return {
		position,
		id,
		event,
		orderingKey,
		data,
		schemaVersion,
		emittedAtMs,
		tenant: tenantOf(context),
	};
}

import { tenantOf } from '../../context/origin.ts';
import { sql } from '../../database/sql.ts';
import type { Cryptography } from '../../host/cryptography.ts';
import type { SqlSession } from '../../host/database.ts';
import type { Service } from '../../service/service.ts';
import { eventLimits } from '../events/limits.ts';
import { columns, type StoredEvent, toEvent } from '../events/log.ts';
import { revealPersonal } from '../events/personal-fields.ts';
import { streamingLimits } from './limits.ts';
import { asPublished, rowsOfEvents } from './published-events.ts';

export interface PageRequest {
	readonly after: number;
	/** The addresses of the wanted events. */
	readonly events: readonly string[];
	/** The ordering key to read. Default: all keys. */
	readonly key?: string | undefined;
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

/** A part of a log. */
export interface Page {
	readonly events: readonly PageEvent[];
	/** The log was read up to this position, which may be beyond the last of the events. */
	readonly until: number;
	readonly first: number;
	readonly head: number;
}

/** Reads the next events. Their number, their bytes and the rows that it looks at are all bounded. */
export async function readPage(
	session: SqlSession,
	{ service, crypto }: { readonly service: Service; readonly crypto: Cryptography },
	request: PageRequest,
): Promise<Page> {
	const { after, events, key, count } = request;
	const ofKey = key === undefined ? sql`` : sql`and ordering_key = ${key}`;
	const wanted = sql`position > ${after} and ${rowsOfEvents(service, events)} ${ofKey}`;
	const end =
		after +
		(key === undefined ? eventLimits.readBatchSize : streamingLimits.positionsScannedPerKey);
	const bounds = await session.query(sql`
		select (select min(position) from flotilla_log) as oldest,
			(select max(position) from flotilla_log) as head,
			(select min(position) from (
				select position, count(*) over so_far as events,
					sum(octet_length(data) + coalesce(octet_length(personal), 0)) over so_far as bytes
				from flotilla_log where ${wanted} and position <= ${end}
				window so_far as (order by position rows unbounded preceding)
			) as sums where events >= ${count} or bytes >= ${streamingLimits.pageBytes}) as full_at`);
	const { oldest, full_at: fullAt } = bounds.rows[0] ?? {};
	const [first, head] = [Number(oldest ?? 1), Number(bounds.rows[0]?.head ?? 0)];
	const last = Math.min(end, head);
	const until = Math.max(after, first - 1, Number(fullAt ?? last));
	const { rows } = await session.query(sql`
		select ${columns} from flotilla_log where ${wanted} and position <= ${until} order by position`);
	const found = await revealPersonal(session, crypto, rows.map(toEvent));
	return {
		events: found.map((event) => forReaders(asPublished(service, event))),
		until,
		first,
		head,
	};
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

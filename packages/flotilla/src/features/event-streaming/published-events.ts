// A log outlives its contracts. So projections and streams know an event by its name, as aggregates do: `orders@2/paid`
// may be stored as `orders@1/paid`, or as `order/paid` from the time when it was private.
import { list, type Sql, sql } from '../../database/statements/sql.ts';
import type { Service } from '../../service/service.ts';
import { eventName, type StoredEvent } from '../events/model/event.ts';
import { upcastEvent } from '../events/model/stored-data.ts';

/** The condition for the rows of these events. No address selects an event that is still private. */
export function rowsOfEvents(
	{ contract, aggregates = [] }: Service,
	addresses: readonly string[],
): Sql {
	const wanted = addresses
		.map(eventName)
		.flatMap((name) => [
			`/${name}`,
			...aggregates
				.filter((one) => contract.events.has(name) && one['~events'].includes(name))
				.map((one) => `${one.name}/${name}`),
		]);
	return sql`ltrim(replace(event, ${`${contract.name}@`}, ''), '0123456789') in (${list(wanted)})`;
}

/** Gives an event the address and the ordering key that it would get today. */
export function asPublished({ contract }: Service, stored: StoredEvent): StoredEvent {
	const name = eventName(stored.event);
	const event = `${contract.name}@${contract.version}/${name}`;
	if (event === stored.event) return stored;
	const type = contract.events.get(name);
	const current = type && upcastEvent(type, stored);
	// The reader reports an event that cannot be upcast.
	const key = current && 'value' in current ? Object(current.value)[type.key] : undefined;
	return { ...stored, event, orderingKey: typeof key === 'string' ? key : stored.orderingKey };
}

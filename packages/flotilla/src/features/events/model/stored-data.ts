import type { EventType } from '../../../contract/compile-events.ts';
import { storedJson } from '../../../contract/stored-json.ts';
import { type StoredType, schemaVersionOf, type Upcast, upcast } from '../../../contract/upcast.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { limitTable } from '../../../limits.ts';
import { checkedData, type WithCheckedData } from './checked-data.ts';
import type { StoredEvent } from './event.ts';
import { upcastUnversioned } from './unversioned.ts';

type StoredData = Pick<StoredEvent, 'data' | 'schemaVersion'>;

/** The releases that stored no schema versions allowed one upcaster. */
const unversionedMax = 2;

/** Converts the data of an event to the current schema version, without validating it. */
export function upcastEvent(type: StoredType, { data, schemaVersion }: StoredData): Upcast {
	return schemaVersion === undefined
		? upcastUnversioned(type, data, unversionedMax)
		: upcast(type, JSON.parse(data), schemaVersion);
}

/**
 * The data of an event in its current form.
 *
 * @throws {FlotillaError} `FLOTILLA_EVENT_UNREADABLE` if it cannot be upcast or lacks a required field, `FLOTILLA_INPUT_INVALID` if
 *   it does not match the schema otherwise.
 */
export async function readData(
	type: EventType,
	event: StoredData & Pick<StoredEvent, 'id'> & WithCheckedData,
): Promise<unknown> {
	const isCurrent = event.schemaVersion === schemaVersionOf(type);
	const handedOn = isCurrent ? event[checkedData]?.take(type.data, event.data) : undefined;
	if (handedOn !== undefined) return handedOn;
	const value = upcastOrThrow(type, event);
	const checked = await type.data.check(value);
	if (checked.issues === undefined) return checked.value;
	const lacking = checked.issues.find(({ path }) => !hasValue(value, path));
	if (lacking !== undefined) {
		const message = `The event ${type.address} ${event.id} lacks the required field ${lacking.path}. Add an upcaster that gives it a value, or make it optional.`;
		throw new FlotillaError('FLOTILLA_EVENT_UNREADABLE', message);
	}
	const [first] = checked.issues;
	throw mismatch(type, event, `${first?.path} ${first?.message}`);
}

/**
 * The event as it would be stored with the current schema version.
 *
 * @throws {FlotillaError} As `readData`.
 */
export function inCurrentVersion(type: EventType, event: StoredEvent): StoredEvent {
	const schemaVersion = schemaVersionOf(type);
	const isCurrent =
		event.schemaVersion === undefined ? schemaVersion === 1 : event.schemaVersion === schemaVersion;
	if (isCurrent) return { ...event, schemaVersion };
	// The event is stored already, so a lower limit of this process does not apply.
	const stored = storedJson(
		type.data,
		upcastOrThrow(type, event),
		{ eventLength: limitTable.eventLength.max },
		'eventLength',
	);
	if ('problem' in stored) throw mismatch(type, event, stored.problem);
	return { ...event, data: stored.json, schemaVersion };
}

function upcastOrThrow(type: EventType, event: StoredData & Pick<StoredEvent, 'id'>): unknown {
	const result = upcastEvent(type, event);
	if ('value' in result) return result.value;
	const message = `The event ${type.address} ${event.id} ${result.problem}.`;
	const details = { isNewer: result.cause === 'newer' };
	throw new FlotillaError('FLOTILLA_EVENT_UNREADABLE', message, { details });
}

function mismatch({ address }: EventType, { id }: Pick<StoredEvent, 'id'>, issue: string): Error {
	const message = `The event ${address} ${id} does not match its schema: ${issue}.`;
	return new FlotillaError('FLOTILLA_INPUT_INVALID', message);
}

/** @param path A JSON pointer, such as `/lines/0/sku`. */
function hasValue(data: unknown, path: string): boolean {
	let value = data;
	for (const name of path.split('/').slice(1)) {
		value = (value as Readonly<Record<string, unknown>> | undefined)?.[name];
	}
	return value !== undefined;
}

// A subscription outlives a major version of its emitter. Each subscriber gets an event under the address, and in the form, of
// the version that it has.

import { sameJson } from '../../../call/input-digest.ts';
import { addressIn, lastingAddress, versionIn } from '../../../context/identity.ts';
import type { EventType } from '../../../contract/compile-events.ts';
import { checkNow } from '../../../contract/schema.ts';
import { storedJson } from '../../../contract/stored-json.ts';
import { schemaVersionOf, upcast } from '../../../contract/upcast.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { limitTable } from '../../../limits.ts';
import type { Service } from '../../../service/service.ts';
import { type EmittedEvent, type EventForm, eventName, type LogEvent } from './event.ts';
import { splitPersonal } from './personal-fields.ts';
import { readData } from './stored-data.ts';

export type Emitting = Pick<Service, 'contract' | 'olderVersions'>;

/** The event has been accepted already, so a lower limit of this process does not apply to its other forms. */
const anyLength = { eventLength: limitTable.eventLength.max };

/** An event on its way to a subscriber. A converted one keeps its original, for an instance that is updated already. */
export type WithOriginal<Event> = Event & { readonly original?: EventForm | undefined };

/** Whether an event is in the version of a subscriber, as far as that is known. */
export function isIn(version: number | undefined, { event }: LogEvent): version is undefined {
	return version === undefined || version === versionIn(event);
}

/**
 * An event for a subscriber that has this major version of the emitter's contract.
 *
 * @throws {FlotillaError} As `readData`, and whatever the conversion throws.
 */
export async function inVersion<Event extends LogEvent>(
	version: number,
	event: Event,
	emitter: Emitting,
): Promise<WithOriginal<Event>> {
	const address = addressIn(version, event.event);
	const name = eventName(address);
	const older = emitter.olderVersions?.find(({ contract }) => contract.version === version);
	const [type, current] = [older?.contract, emitter.contract].map((one) => one?.events.get(name));
	const convert = older?.conversions[name]?.data;
	if (!convert || !type || !current || versionIn(event.event) <= version)
		return { ...event, event: address };
	const converted = convert((await readData(current, event)) as never);
	const stored = storedJson(type.data, converted, anyLength, 'eventLength');
	if ('problem' in stored) {
		const message = `The conversion of the event ${event.event} ${event.id} to ${address} failed: ${stored.problem}.`;
		throw new FlotillaError('FLOTILLA_INPUT_INVALID', message);
	}
	const original = { event: event.event, data: event.data, schemaVersion: event.schemaVersion };
	const schemaVersion = schemaVersionOf(type);
	return { ...event, event: address, data: stored.json, schemaVersion, original };
}

/**
 * A new event as the oldest version that the service still serves would have stored it, so that this version can deliver it after a
 * rollback. That requires the upcasters to give back exactly what was emitted; otherwise the event stays as it is.
 */
export function inOldestExactForm(
	emitted: EmittedEvent,
	{ contract: current, olderVersions = [] }: Emitting,
): EmittedEvent {
	const { event, tenant } = emitted;
	const type = current.events.get(emitted.type.name);
	// A private event of an aggregate has no older version.
	if (type === undefined || olderVersions.length === 0) return emitted;
	for (const { contract, conversions } of olderVersions.toSorted(
		(a, b) => a.contract.version - b.contract.version,
	)) {
		const [older, convert] = [contract.events.get(type.name), conversions[type.name]?.data];
		if (older === undefined || convert === undefined) continue;
		const conversion = { type, older, convert };
		const data = losslessly(event.data, conversion);
		if (data === undefined || !erasesAlike(event.data, data, conversion)) continue;
		const { id, orderingKey, context, emittedAtMs } = event;
		const form = { event: older.address, data, schemaVersion: schemaVersionOf(older) };
		return { type: older, event: { id, orderingKey, context, emittedAtMs, ...form }, tenant };
	}
	return emitted;
}

/** An event in the current version and in an older one, and the way from the first to the second. */
interface Conversion {
	readonly type: EventType;
	readonly older: EventType;
	readonly convert: (data: never) => unknown;
}

/** Whether both forms name the same person, and an erasure leaves the same of both. A conversion may move personal data to another field. */
function erasesAlike(json: string, olderJson: string, conversion: Conversion): boolean {
	const { type, older } = conversion;
	if (![type, older].some(({ personal, erases }) => personal || erases)) return true;
	const [data, olderData] = [JSON.parse(json), JSON.parse(olderJson)];
	if (type.allTenants !== older.allTenants || !type.erases !== !older.erases) return false;
	if (type.erases && data[type.key] !== olderData[older.key]) return false;
	if (type.personal === undefined || older.personal === undefined)
		return type.personal === older.personal;
	const own = splitPersonal(data, type.personal);
	const converted = splitPersonal(olderData, older.personal);
	const rest = losslessly(JSON.stringify(own.rest), conversion);
	return (
		own.person === converted.person &&
		rest !== undefined &&
		sameJson(JSON.parse(rest), converted.rest)
	);
}

function losslessly(json: string, { type, older, convert }: Conversion): string | undefined {
	const current = checkNow(type.data, JSON.parse(json));
	if (current.issues !== undefined) return undefined;
	try {
		const stored = storedJson(
			older.data,
			convert(current.value as never),
			anyLength,
			'eventLength',
		);
		if ('problem' in stored) return undefined;
		const back = upcast(type, JSON.parse(stored.json), schemaVersionOf(older));
		return 'value' in back && sameJson(back.value, JSON.parse(json)) ? stored.json : undefined;
	} catch {
		// The delivery to a subscriber of that version reports the error of the conversion.
		return undefined;
	}
}

/** Finds the subscription for an event of any version, and gives the event its address and the best form for it. */
export function subscriptionFor<Subscription, Event extends LogEvent>(
	subscriptions: ReadonlyMap<string, Subscription> | undefined,
	{ original, ...event }: WithOriginal<Event>,
): { readonly subscription: Subscription; readonly event: Event } | undefined {
	const lasting = lastingAddress(event.event);
	const found = [...(subscriptions ?? [])].find(([one]) => lastingAddress(one) === lasting);
	if (found === undefined) return undefined;
	const [address, subscription] = found;
	const form = versionIn(address) > versionIn(event.event) ? original : undefined;
	return { subscription, event: { ...event, ...form, event: address } as unknown as Event };
}

/** A subscription in one major version of the emitter's contract. */
export interface VersionedSubscription {
	readonly subscriber: string;
	readonly version: number;
	/** The addresses of the events, in any version. */
	readonly events: readonly string[];
}

/**
 * Checks that a subscriber of an older version can keep getting its events.
 *
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`
 */
export function checkStillServed(
	{ subscriber, version, events }: VersionedSubscription,
	{ contract, olderVersions = [] }: Emitting,
): void {
	if (version >= contract.version) return;
	const older = olderVersions.find((one) => one.contract.version === version);
	for (const name of events.map(eventName)) {
		const problem =
			older === undefined
				? `the app does not serve that version. Add \`olderVersion\` until '${subscriber}' has moved on`
				: problemOf(
						older.contract.events.get(name),
						contract.events.get(name),
						older.conversions[name]?.data,
					);
		if (problem === undefined) continue;
		const message = `The service '${subscriber}' subscribes to ${contract.name}@${version}/${name}, and would not get it from version ${contract.version}: ${problem}.`;
		throw new FlotillaError('FLOTILLA_SERVICE_INVALID', message);
	}
}

function problemOf(
	older: EventType | undefined,
	current: EventType | undefined,
	conversion: unknown,
): string | undefined {
	if (older === undefined) return undefined;
	if (current === undefined)
		return 'that version has no such event. Keep the event, or remove its subscriber first';
	if (conversion !== undefined || schemaVersionOf(current) <= schemaVersionOf(older))
		return undefined;
	return `its data has changed. Give \`olderVersion\` the conversion \`${older.name}: { data }\``;
}

import type { Context } from '../../../context/context.ts';
import { uuidV7 } from '../../../context/identifiers.ts';
import { originOf } from '../../../context/origin.ts';
import { storedId } from '../../../context/tenant-ids.ts';
import type { EventType, LoggedType } from '../../../contract/compile-events.ts';
import { storedJson } from '../../../contract/stored-json.ts';
import { schemaVersionOf } from '../../../contract/upcast.ts';
import type { Nesting } from '../../../database/session/savepoints.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Clock } from '../../../host/clock.ts';
import { formatLimits } from '../../../host/format-limits.ts';
import type { RandomSource } from '../../../host/random.ts';
import type { Limits } from '../../../limits.ts';
import { boundMembers } from '../../../work/bound-members.ts';
import { CheckedData, checkedData, type WithCheckedData } from '../model/checked-data.ts';
import type { EmittedEvent, LogEvent } from '../model/event.ts';
import { type Emitting, inOldestExactForm } from '../model/major-versions.ts';

export interface EmissionParts {
	/** The events of the contract, by name. */
	readonly types: Readonly<Record<string, EventType>>;
	readonly service: Emitting;
	readonly context: Context;
	readonly nesting: Nesting;
	readonly clock: Clock;
	readonly random: RandomSource;
	readonly limits: Limits;
}

/** The key of an event whose type names none, and the tenant of its key. */
interface Keyed {
	readonly key: string;
	readonly tenant: string | undefined;
}

/** The events of one run of a transaction. */
export class Emission {
	/** The functions of `t.emit`, which validate an event and collect it. */
	readonly emit: Readonly<Record<string, (data: unknown) => void>>;
	/** The collected events with the reach `every instance`, which the log does not get. */
	readonly broadcasts: LogEvent[] = [];
	readonly nesting: Nesting;
	readonly #parts: EmissionParts;
	readonly #events: EmittedEvent[] = [];
	#count = 0;
	#closed = false;

	constructor(parts: EmissionParts) {
		this.#parts = parts;
		this.nesting = parts.nesting;
		this.emit = boundMembers(parts.types, (type) => (data: unknown) => this.#add(type, data));
	}

	/** The id of the last event that has not been taken. */
	get lastId(): string | undefined {
		return this.#events.at(-1)?.event.id;
	}

	/** Rejects further events. */
	close(): void {
		this.#closed = true;
	}

	/** Returns the events that were collected since the last time, in order. */
	take(): readonly EmittedEvent[] {
		return this.#events.splice(0);
	}

	/** Returns a function that forgets the events from now on. Call it after `take`. */
	mark(): () => void {
		const [count, broadcasts] = [this.#count, this.broadcasts.length];
		return () => {
			this.#count = count;
			this.#events.length = 0;
			this.broadcasts.length = broadcasts;
		};
	}

	#add(type: EventType, data: unknown): void {
		this.nesting.noteWork();
		const tenant = type.allTenants ? undefined : this.#parts.context.principal?.tenant;
		const event = this.make(type, data, { key: '', tenant });
		if (type.reach !== 'durable') this.broadcasts.push(event);
		else this.#events.push(this.inStoredForm({ type, event, tenant }));
	}

	/** See `inOldestExactForm`. */
	inStoredForm(emitted: EmittedEvent): EmittedEvent {
		return inOldestExactForm(emitted, this.#parts.service);
	}

	/** Validates and counts an event, without collecting it. */
	make(type: LoggedType, data: unknown, keyed: Keyed): LogEvent {
		if (this.#closed) {
			const message = `The event ${type.address} was emitted after its transaction had ended, and is lost.`;
			throw new FlotillaError('FLOTILLA_TX_CLOSED', message);
		}
		const { limits } = this.#parts;
		if (this.#count >= limits.eventsPerTransaction) {
			throw rejection(
				type,
				`its transaction has ${limits.eventsPerTransaction} events already (limit 'eventsPerTransaction')`,
			);
		}
		const event = eventOf(type, data, keyed, this.#parts);
		this.#count++;
		return event;
	}
}

function eventOf(
	type: LoggedType,
	data: unknown,
	{ key, tenant }: Keyed,
	parts: EmissionParts,
): LogEvent & WithCheckedData {
	const { context, clock, random, limits } = parts;
	const stored = storedJson(type.data, data, limits, 'eventLength');
	if ('problem' in stored) throw rejection(type, stored.problem);
	const fields = data as Record<string, string>;
	// An erasure has the person as its ordering key.
	if (
		type.personal &&
		(fields[type.personal.of] as string).length > formatLimits.orderingKeyLength
	) {
		throw rejection(
			type,
			`the id of its person exceeds ${formatLimits.orderingKeyLength} characters`,
		);
	}
	const orderingKey = type.key === undefined ? key : keyIn(type, type.key, fields, stored.value);
	if (orderingKey.length > formatLimits.orderingKeyLength) {
		throw rejection(type, `its ordering key exceeds ${formatLimits.orderingKeyLength} characters`);
	}
	return {
		id: uuidV7(clock, random),
		event: type.address,
		orderingKey: storedId(tenant, orderingKey),
		data: stored.json,
		schemaVersion: schemaVersionOf(type),
		context: originOf(context),
		emittedAtMs: clock.wallMs(),
		[checkedData]: type.personal
			? undefined
			: new CheckedData(type.data, stored.json, stored.value),
	};
}

/** The key as subscribers see it, because a schema may normalize it. An erasure keeps the given spelling, so that it reaches both. */
function keyIn(
	type: LoggedType,
	field: string,
	given: Record<string, string>,
	checked: unknown,
): string {
	const normal = type.erases
		? undefined
		: (checked as Record<string, unknown> | undefined)?.[field];
	return typeof normal === 'string' ? normal : (given[field] as string);
}

function rejection(type: LoggedType, reason: string): FlotillaError {
	const message = `The event ${type.address} was not emitted: ${reason}.`;
	return new FlotillaError('FLOTILLA_OUTPUT_INVALID', message, { effect: 'none' });
}

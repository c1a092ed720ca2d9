import {
	type Fields,
	fieldsOf,
	isObject,
	number,
	optional,
	positive,
	text,
	texts,
	whole,
} from '../../../transport/fields.ts';
import { malformed } from '../../../transport/frame.ts';
import { problemOfRetryPolicy, type RetryPolicy } from '../../../work/retry-policy.ts';
import type { EventForm } from './event.ts';

/** An event for a subscriber in another process. */
export interface EventMessage {
	/** The name of the service that subscribes. */
	readonly subscriber: string;
	readonly id: string;
	/** The address of the event: `orders@1/placed`. */
	readonly event: string;
	readonly orderingKey: string;
	readonly emittedAtMs: number;
	/** The data in wire form, as JSON. */
	readonly data: string;
	/** The schema version of the data; absent if it is unknown. */
	readonly schemaVersion?: number | undefined;
	/** The trace and principal of the emitting call, as JSON. */
	readonly context: string;
	/** A hint that the subscriber has not seen the event. */
	readonly isFirst?: boolean | undefined;
	/** If it was converted to an older major version: the event as it was emitted. */
	readonly original?: EventForm | undefined;
}

/** Registers a service as a subscriber with an emitter. */
export interface SubscribeMessage {
	/** The name and major version of the subscribing service. */
	readonly subscriber: string;
	readonly version: number;
	/** The emitting service, with its major version: `orders@1`. */
	readonly emitter: string;
	/** The addresses of the events. */
	readonly events: readonly string[];
	/** The addresses of all events in the subscriber's contract of the emitter. */
	readonly known?: readonly string[] | undefined;
	readonly retry?: RetryPolicies | undefined;
}

/** The policies of the subscribers that have one, by address of the event. */
export type RetryPolicies = Readonly<Record<string, RetryPolicy>>;

/** Encodes an event. Copies data and context as they are, because they are JSON already. */
export function encodeEvent(message: EventMessage): string {
	const { event, subscriber, id, orderingKey, emittedAtMs, schemaVersion, isFirst, data, context } =
		message;
	const head = JSON.stringify({
		event,
		subscriber,
		id,
		orderingKey,
		emittedAtMs,
		schemaVersion,
		isFirst,
		original: message.original,
	});
	return `${head.slice(0, -1)},"context":${context},"data":${data}}`;
}

/** @throws {FlotillaError} `FLOTILLA_FRAME_MALFORMED` */
export function decodeEvent(body: Uint8Array): EventMessage {
	const fields = fieldsOf(body);
	if (fields.data === undefined || !isObject(fields.context))
		throw malformed('it lacks the data or the context of an event');
	return {
		subscriber: text(fields, 'subscriber'),
		id: text(fields, 'id'),
		event: text(fields, 'event'),
		orderingKey: text(fields, 'orderingKey'),
		emittedAtMs: number(fields, 'emittedAtMs'),
		schemaVersion: optional(fields, 'schemaVersion', positive),
		...(fields.isFirst === true && { isFirst: true }),
		...(isObject(fields.original) && { original: formOf(fields.original) }),
		data: JSON.stringify(fields.data),
		context: JSON.stringify(fields.context),
	};
}

function formOf(fields: Fields): EventForm {
	const schemaVersion = optional(fields, 'schemaVersion', positive);
	return { event: text(fields, 'event'), data: text(fields, 'data'), schemaVersion };
}

export function encodeSubscribe(message: SubscribeMessage): string {
	return JSON.stringify(message);
}

/** @throws {FlotillaError} `FLOTILLA_FRAME_MALFORMED` */
export function decodeSubscribe(body: Uint8Array): SubscribeMessage {
	const fields = fieldsOf(body);
	return {
		subscriber: text(fields, 'subscriber'),
		version: whole(fields, 'version'),
		emitter: text(fields, 'emitter'),
		events: texts(fields, 'events'),
		...(fields.known !== undefined && { known: texts(fields, 'known') }),
		...(fields.retry !== undefined && { retry: policiesOf(fields.retry) }),
	};
}

function policiesOf(value: unknown): RetryPolicies {
	if (isObject(value) && !Object.values(value).some(problemOfRetryPolicy))
		return value as RetryPolicies;
	throw malformed("'retry' is not an object of retry policies");
}

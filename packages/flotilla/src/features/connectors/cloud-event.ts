// CloudEvents 1.0, with the extensions for partitioning and distributed tracing: https://github.com/cloudevents/spec
// Our own extensions: `flotillaschema` has the schema version of the data, and `flotillatenant` the tenant.

import type { Origin } from '../../context/origin.ts';
import { givenId } from '../../context/tenant-ids.ts';
import { parseForeignJson } from '../../database/rows/exact-numbers.ts';
import type { BrokerMessage, PublishedEvent } from '../../host/broker.ts';
import { serviceName } from '../../host/registry.ts';
import { isObject } from '../../transport/fields.ts';
import type { LogEvent } from '../events/model/event.ts';
import type { ExternalEvent } from './definition.ts';

/** `orders.v1.placed` for `orders@1/placed`. */
export function cloudEventType(address: string): string {
	return address.replace('@', '.v').replace('/', '.');
}

/** Encodes an event in structured mode. The trace and the tenant go with it; the rest of the principal stays in the fleet. */
export function toCloudEvent(app: string, event: LogEvent): PublishedEvent {
	const [id, key] = [event.id, givenId(event.orderingKey)];
	const { traceparent, tracestate, principal } = JSON.parse(event.context) as Origin;
	const type = cloudEventType(event.event);
	const attributes = JSON.stringify({
		specversion: '1.0',
		id,
		source: `/${app}/${serviceName(event.event)}`,
		type,
		time: new Date(event.emittedAtMs).toISOString(),
		datacontenttype: 'application/json',
		// The specification forbids empty ones.
		...(key !== '' && { subject: key, partitionkey: key }),
		traceparent,
		tracestate,
		flotillaschema: event.schemaVersion,
		flotillatenant: principal?.tenant,
	});
	return { id, type, key, json: `${attributes.slice(0, -1)},"data":${event.data}}` };
}

/**
 * Decodes a CloudEvent with JSON data, in structured or binary mode.
 *
 * @throws {Error} The message is no such event.
 */
export function fromCloudEvent({ headers, body }: BrokerMessage): ExternalEvent {
	// An integer that a number would round stays a string of its digits. A schema for numbers then rejects it.
	const json = (): unknown =>
		parseForeignJson(new TextDecoder('utf-8', { fatal: true }).decode(body), (numeral) => numeral);
	const isBinary = 'ce-specversion' in headers;
	const attributes = isBinary ? attributesOf(headers) : json();
	if (!isObject(attributes) || attributes.specversion !== '1.0') {
		throw new Error('The message is not a CloudEvent of version 1.0.');
	}
	const required = (name: string): string => {
		const value = attributes[name];
		if (typeof value === 'string' && value !== '') return value;
		throw new Error(`The CloudEvent lacks '${name}'.`);
	};
	const { traceparent = headers.traceparent, flotillaschema, flotillatenant } = attributes;
	return {
		type: required('type'),
		id: JSON.stringify([required('source'), required('id')]),
		...(typeof traceparent === 'string' && { traceparent }),
		...(flotillaschema !== undefined && { schemaVersion: Number(flotillaschema) }),
		// The inbound connector checks it, unless it skips the type.
		...(flotillatenant != null && { tenant: flotillatenant as string }),
		// Parsed on demand: a type that the inbound connector skips need not have JSON.
		get data() {
			return isBinary ? json() : attributes.data;
		},
	};
}

function attributesOf(headers: BrokerMessage['headers']): object {
	const own = Object.entries(headers).filter(([name]) => name.startsWith('ce-'));
	return Object.fromEntries(own.map(([name, value]) => [name.slice(3), decodeURIComponent(value)]));
}

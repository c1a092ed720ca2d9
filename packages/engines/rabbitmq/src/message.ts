import { createHash } from 'node:crypto';
import type { ConsumeMessage } from 'amqplib';
import type { BrokerMessage } from 'flotilla/engine';

const PROPERTIES = {
	messageId: 'message-id',
	correlationId: 'correlation-id',
	contentType: 'content-type',
	type: 'type',
} as const;

/**
 * A queue has no positions, so a cursor is a digest of the one before and of the message. Equal messages get different
 * cursors, and one that has crashed its reader gets the same again, under which its attempts are counted.
 */
export function messageOf(
	{ fields, properties, content }: ConsumeMessage,
	previous: string,
): BrokerMessage {
	const cursor = createHash('sha256').update(previous).update(content).digest('hex').slice(0, 32);
	const given = [
		...Object.entries(properties.headers ?? {}),
		...Object.entries(PROPERTIES).map(
			([key, name]) => [name, properties[key as keyof typeof PROPERTIES]] as const,
		),
	];
	const headers = given.flatMap(([name, value]) =>
		isText(value) ? [headerOf(name.toLowerCase(), String(value))] : [],
	);
	return { cursor, topic: fields.routingKey, headers: Object.fromEntries(headers), body: content };
}

function isText(value: unknown): boolean {
	return value !== undefined && (typeof value !== 'object' || Buffer.isBuffer(value));
}

/** The AMQP binding of CloudEvents has other prefixes than that of HTTP, and does not encode values. */
function headerOf(name: string, value: string): readonly [string, string] {
	const attribute = /^cloudevents[_:](.+)/.exec(name)?.[1];
	return attribute === undefined ? [name, value] : [`ce-${attribute}`, encodeURIComponent(value)];
}

import type { EventType } from './compile-events.ts';
import type { Contract } from './contract.ts';
import type { ContractDocument, DocumentOptions } from './document.ts';
import { draft07, draft07Map } from './draft-07.ts';
import { compareText, inOrder } from './order.ts';
import { Components } from './schema-components.ts';

/**
 * Describes the events of contracts as an AsyncAPI 3.0 document, from the view of their emitters: a
 * channel and a message for each event. `x-ordering-key` of a message names its ordering key.
 *
 * A pure function of the contracts: the same contracts, in any order, give the same document, so that
 * it can be kept in version control and compared.
 *
 * @example
 * const document = asyncApiDocument({ title: 'Shop', version: '1.0.0', contracts: [Orders] });
 */
export function asyncApiDocument(options: DocumentOptions): ContractDocument {
	const { title, version, description } = options;
	const emitters = inOrder(options.contracts).filter(({ events }) => events.size > 0);
	const events = emitters.flatMap((contract) =>
		[...contract.events.values()].toSorted((a, b) => compareText(a.name, b.name)),
	);
	const components = new Components('#/components/schemas/');
	const byId = (describe: (event: EventType) => unknown): unknown =>
		Object.fromEntries(events.map((event) => [idOf(event), describe(event)]));
	const messages = byId((event) => describeMessage(event, components));
	return {
		asyncapi: '3.0.0',
		info: {
			title,
			version,
			...(description !== undefined && { description }),
			...(emitters.length > 0 && { tags: tagsOf(emitters) }),
		},
		defaultContentType: 'application/json',
		channels: byId(describeChannel),
		operations: byId(describeSending),
		components: { messages, schemas: draft07Map(components.schemas()) },
	};
}

/** A key for an event. Its address has characters that keys and pointers do not allow. */
function idOf({ service, version, name }: EventType): string {
	return `${service}.v${version}.${name}`;
}

/** One tag for each service, whatever its versions. */
function tagsOf(contracts: readonly Contract[]): unknown {
	const tags = new Map(
		contracts.map(({ name, definition: { description } }) => [
			name,
			{ name, ...(description !== undefined && { description }) },
		]),
	);
	return [...tags.values()];
}

function describeChannel(event: EventType): unknown {
	const { address, description, key, reach } = event;
	const order =
		reach === 'every instance'
			? 'Each running instance gets it at most once; it may be lost.'
			: `Events with the same \`${key}\` arrive in order.`;
	return {
		address,
		title: address,
		description: description === undefined ? order : `${description} ${order}`,
		messages: { [event.name]: { $ref: `#/components/messages/${idOf(event)}` } },
		tags: [{ name: event.service }],
	};
}

function describeSending(event: EventType): unknown {
	const channel = `#/channels/${idOf(event)}`;
	return {
		action: 'send',
		channel: { $ref: channel },
		...(event.description !== undefined && { summary: event.description }),
		// The messages must be those of the channel, although both references lead to the same ones.
		messages: [{ $ref: `${channel}/messages/${event.name}` }],
		tags: [{ name: event.service }],
	};
}

function describeMessage(event: EventType, components: Components): unknown {
	const { address, description, data, key } = event;
	return {
		name: address,
		title: address,
		...(description !== undefined && { summary: description }),
		contentType: 'application/json',
		payload: draft07(components.adopt(data.json, `${idOf(event)}.data`)),
		tags: [{ name: event.service }],
		'x-ordering-key': key,
	};
}

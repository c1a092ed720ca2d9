import { capitalized, readTextFile } from 'flotilla/internal';
import type protobuf from 'protobufjs';
import type { ImportedApi, ImportedContract, ImportedOperation } from '../imported-api.ts';
import { contractName, firstSentence, Names, operationNamer } from '../names.ts';
import { Inexpressible } from '../notes.ts';
import type { Reading } from '../reading.ts';
import { loadServices, nameOf, noteOptions } from './load-proto.ts';
import { keyOf, MessageReader } from './message-reader.ts';
import { readRules } from './rules-comment.ts';

/** Reads a contract for each service of a `.proto` file. */
export function readProto(
	file: string,
	includes: readonly string[],
	reading: Reading,
): ImportedApi {
	const text = readTextFile(file);
	const services = loadServices(file, includes, reading.notes);
	const exported = readRules(text, reading);
	if (exported !== undefined) return exported;
	const messages = new MessageReader(reading.notes);
	const names = new Names();
	const contracts = services.map((service) => ({
		name: names.take(contractName(service.name)),
		...readService(service, messages, reading),
	}));
	return { contracts, definitions: messages.definitions };
}

function readService(
	service: protobuf.Service,
	messages: MessageReader,
	{ notes, selection }: Reading,
): Omit<ImportedContract, 'name'> {
	const nameOperation = operationNamer();
	const methods = service.methodsArray.filter(({ name }) =>
		selection.has(name, service.name, `${service.name}.${name}`, nameOf(service)),
	);
	if (methods.length > 0) noteOptions(service, notes);
	const operations = methods.flatMap((method) => {
		const place = `${service.name}.${method.name}`;
		return notes.unlessInexpressible(place, () => {
			if (method.requestStream) throw new Inexpressible('client streaming is not supported');
			noteOptions(method, notes);
			if (method.options?.deprecated)
				notes.add(place, 'A deprecation needs a date, so `deprecated` is not set');
			return readMethod(method, nameOperation(method.name), messages);
		});
	});
	const version = Number(/\.v([1-9]\d{0,8})[a-z\d]*\./.exec(service.fullName)?.[1] ?? 1);
	const description = firstSentence(service.comment);
	return {
		settings: { version, ...(description && { description }), grpc: { service: nameOf(service) } },
		operations,
	};
}

function readMethod(
	method: protobuf.Method,
	name: string,
	messages: MessageReader,
): ImportedOperation {
	const { options = {}, responseStream: isStreaming = false } = method;
	const request = method.resolvedRequestType as protobuf.Type;
	const response = method.resolvedResponseType as protobuf.Type;
	const isQuery =
		isStreaming ||
		options.idempotency_level === 'NO_SIDE_EFFECTS' ||
		'(google.api.http).get' in options;
	const key = isQuery ? undefined : request.fieldsArray.find(isRequestId);
	return {
		name,
		kind: isQuery ? 'query' : 'command',
		input: isEmpty(request) ? undefined : messages.read(request),
		output: isEmpty(response) && !isStreaming ? undefined : messages.read(response),
		isStreaming,
		errors: 'statuses',
		settings: {
			description: firstSentence(method.comment),
			grpc: capitalized(name) === method.name ? undefined : { method: method.name },
			idempotent: (!isQuery && options.idempotency_level === 'IDEMPOTENT') || undefined,
			deduplicatedBy: key && { field: keyOf(key) },
		},
	};
}

function isEmpty(type: protobuf.Type): boolean {
	return nameOf(type) === 'google.protobuf.Empty';
}

/** Without the option, a field of this name may only serve for logs. @see https://google.aip.dev/155 */
function isRequestId({ name, type, options }: protobuf.Field): boolean {
	return (
		name === 'request_id' &&
		type === 'string' &&
		options?.['(google.api.field_info).format'] === 'UUID4'
	);
}

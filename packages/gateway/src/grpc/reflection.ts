import { statusCodes } from '@flotilla/http/grpc';
import { decodeMessage, encodeMessage, messageType } from '@flotilla/http/protobuf';
import type { DescribedFile } from './descriptors.ts';

const request = messageType('grpc.reflection.v1.ServerReflectionRequest', {
	1: ['host', 'string'],
	3: ['file', 'string'],
	4: ['symbol', 'string'],
	5: [
		'extension',
		messageType('grpc.reflection.v1.ExtensionRequest', {
			1: ['containingType', 'string'],
			2: ['extensionNumber', 'int32'],
		}),
	],
	6: ['extensionsOf', 'string'],
	7: ['list', 'string'],
});

const response = messageType('grpc.reflection.v1.ServerReflectionResponse', {
	1: ['host', 'string'],
	2: ['request', 'bytes'],
	4: [
		'files',
		messageType('grpc.reflection.v1.FileDescriptorResponse', { 1: ['file', 'bytes', 'list'] }),
	],
	6: [
		'services',
		messageType('grpc.reflection.v1.ListServiceResponse', {
			1: [
				'service',
				messageType('grpc.reflection.v1.ServiceResponse', { 1: ['name', 'string'] }),
				'list',
			],
		}),
	],
	7: [
		'error',
		messageType('grpc.reflection.v1.ErrorResponse', {
			1: ['code', 'int32'],
			2: ['message', 'string'],
		}),
	],
});

/** The paths of reflection. Both versions have the same messages. */
export const reflectionPaths: readonly string[] = ['v1', 'v1alpha'].map(
	(version) => `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`,
);

const REQUEST_SIZE = { entries: { max: 10, setBy: 'reflection needs no more' }, depth: 2 };

/** Describes the services and their messages to clients, so that they need no files. */
export class Reflection {
	readonly #services: readonly string[];
	readonly #files = new Map<string, DescribedFile>();
	readonly #symbols = new Map<string, DescribedFile>();

	/** @param services Their full names: `orders.v1.Orders`. */
	constructor(services: readonly string[], files: readonly DescribedFile[]) {
		this.#services = services;
		for (const file of files) {
			this.#files.set(file.name, file);
			for (const symbol of file.symbols) this.#symbols.set(symbol, file);
		}
	}

	/** Returns the response to one message. */
	respond(message: Uint8Array): Uint8Array {
		const asked = decodeMessage(request, message, REQUEST_SIZE) as Readonly<Record<string, string>>;
		return encodeMessage(response, {
			host: asked.host ?? '',
			request: message,
			...this.#resultOf(asked),
		});
	}

	#resultOf({ list, file, symbol }: Readonly<Record<string, string>>): object {
		if (list !== undefined)
			return { services: { service: this.#services.map((name) => ({ name })) } };
		const found = file === undefined ? this.#fileWith(symbol ?? '') : this.#files.get(file);
		if (found !== undefined) return { files: { file: [found.bytes] } };
		const message = 'The gateway does not know this name.';
		return { error: { code: statusCodes.notFound, message } };
	}

	/** A method is in the file of its service, and a field or a nested type in the file of its message. */
	#fileWith(symbol: string): DescribedFile | undefined {
		const inner = `${symbol}.`;
		return this.#symbols.entries().find(([outer]) => inner.startsWith(`${outer}.`))?.[1];
	}
}

import { once } from 'node:events';
import {
	createFileRegistry,
	type DescMethod,
	type FileRegistry,
	fromBinary,
	fromJson,
	type JsonValue,
	toBinary,
	toJson,
} from '@bufbuild/protobuf';
import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import {
	FileDescriptorProtoSchema,
	FileDescriptorSetSchema,
	file_google_protobuf_struct,
} from '@bufbuild/protobuf/wkt';
import { type CallOptions, Client, credentials, Metadata, type ServiceError } from '@grpc/grpc-js';

/** A client of gRPC that knows a server only by its reflection, and encodes with a library. */
export class ReflectingClient implements Disposable {
	readonly #client: Client;
	readonly #registry: FileRegistry;

	private constructor(client: Client, registry: FileRegistry) {
		this.#client = client;
		this.#registry = registry;
	}

	/** @param services Their full names. */
	static async open(
		url: string,
		services: readonly string[],
		ca?: string,
	): Promise<ReflectingClient> {
		const { host } = new URL(url);
		const security = ca ? credentials.createSsl(Buffer.from(ca)) : credentials.createInsecure();
		const client = new Client(host.replace('127.0.0.1', 'localhost'), security);
		const file = [file_google_protobuf_struct.proto];
		for (const service of services) file.push(await reflected(client, service));
		const set = { $typeName: FileDescriptorSetSchema.typeName, file } as const;
		return new ReflectingClient(client, createFileRegistry(set));
	}

	/** Calls a method with JSON. Rejects with a `ServiceError`. */
	call(
		name: string,
		input: JsonValue,
		headers: Readonly<Record<string, string>> = {},
		{ signal, ...options }: CallOptions & { readonly signal?: AbortSignal } = {},
	): Promise<JsonValue> {
		const { path, encode, decode } = this.#method(name);
		return new Promise((resolve, reject) => {
			const settle = (error: ServiceError | null, response?: JsonValue): void =>
				error ? reject(error) : resolve(response as JsonValue);
			const sent = metadataOf(headers);
			const call = this.#client.makeUnaryRequest(
				path,
				encode,
				decode,
				input,
				sent,
				options,
				settle,
			);
			signal?.addEventListener('abort', () => call.cancel());
		});
	}

	/** Calls a method that responds with many messages. */
	stream(name: string, input: JsonValue, headers: Readonly<Record<string, string>> = {}) {
		const { path, encode, decode } = this.#method(name);
		return this.#client.makeServerStreamRequest(
			path,
			encode,
			decode,
			input,
			metadataOf(headers),
			{},
		);
	}

	/** Describes a method, such as `probe.v1.Probe/Find`. */
	describe(name: string): DescMethod {
		const [service = '', method] = name.split('/');
		const found = this.#registry.getService(service)?.methods.find((one) => one.name === method);
		if (found === undefined) throw new Error(`no method ${name}`);
		return found;
	}

	/** Decodes a message, such as a detail of an error. */
	decode(type: string, bytes: Uint8Array): JsonValue {
		const message = this.#registry.getMessage(type);
		if (message === undefined) throw new Error(`no message ${type}`);
		return toJson(message, fromBinary(message, bytes));
	}

	#method(name: string) {
		return { path: `/${name}`, ...codecOf(this.describe(name)) };
	}

	[Symbol.dispose](): void {
		this.#client.close();
	}
}

function codecOf({ input, output }: DescMethod) {
	return {
		encode: (value: JsonValue) => Buffer.from(toBinary(input, fromJson(input, value))),
		decode: (bytes: Buffer) => toJson(output, fromBinary(output, bytes)),
	};
}

function metadataOf(headers: Readonly<Record<string, string>>): Metadata {
	const metadata = new Metadata();
	for (const [name, value] of Object.entries(headers)) metadata.set(name, value);
	return metadata;
}

/** Asks for the file of a service: field 4 of the request, field 4 of the response. */
async function reflected(client: Client, symbol: string) {
	const same = (bytes: Buffer): Buffer => bytes;
	const path = '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo';
	const call = client.makeBidiStreamRequest(path, same, same);
	const asked = new BinaryWriter().tag(4, WireType.LengthDelimited).string(symbol).finish();
	call.write(Buffer.from(asked));
	const [response] = (await once(call, 'data')) as [Buffer];
	call.end();
	const [file] = fieldsOf(response, 4).flatMap((files) => fieldsOf(files, 1));
	if (file === undefined) throw new Error(`reflection does not know ${symbol}`);
	return fromBinary(FileDescriptorProtoSchema, file);
}

/** The details of an error, by the names of their types. */
export function detailsOf({ metadata }: ServiceError): ReadonlyMap<string, Buffer> {
	const details = metadata
		.get('grpc-status-details-bin')
		.flatMap((status) => fieldsOf(status as Buffer, 3));
	return new Map(
		details.map((any) => [
			String(fieldsOf(any, 1)).replace(/.*\//, ''),
			Buffer.concat(fieldsOf(any, 2)),
		]),
	);
}

/** Reads a `google.rpc.ErrorInfo`. */
export function errorInfoOf(info: Buffer): { code: string; effect: string } {
	const effect = fieldsOf(info, 3).find((entry) => String(fieldsOf(entry, 1)) === 'effect');
	return { code: String(fieldsOf(info, 1)), effect: String(effect && fieldsOf(effect, 2)) };
}

/** The texts or messages that have this number in a message. */
export function fieldsOf(message: Buffer, wanted: number): Buffer[] {
	const reader = new BinaryReader(message);
	const found: Buffer[] = [];
	while (reader.pos < reader.len) {
		const [number, wire] = reader.tag();
		if (number === wanted) found.push(Buffer.from(reader.bytes()));
		else reader.skip(wire);
	}
	return found;
}

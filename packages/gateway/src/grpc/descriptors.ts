import { create, type DescFile, toBinary } from '@bufbuild/protobuf';
import * as wellKnown from '@bufbuild/protobuf/wkt';
import {
	type DescriptorProto,
	DescriptorProtoSchema,
	type FileDescriptorProto,
	FileDescriptorProtoSchema,
	ServiceDescriptorProtoSchema,
} from '@bufbuild/protobuf/wkt';
import {
	type FieldType,
	isMessage,
	type MessageType,
	type ScalarType,
} from '@flotilla/http/protobuf';
import { describeEnum, describeFields, shortNameOf } from './describe-types.ts';
import type { GrpcService } from './grpc-service.ts';

/** An encoded `FileDescriptorProto`. */
export interface DescribedFile {
	/** `orders/v1/orders.proto` */
	readonly name: string;
	/** The full names of its services, and of its messages and enums outside of others. */
	readonly symbols: readonly string[];
	readonly bytes: Uint8Array;
}

/** Encodes a file for reflection. */
export function encodeFile(file: FileDescriptorProto): DescribedFile {
	const { name, service, messageType, enumType } = file;
	const prefix = file.package === '' ? '' : `${file.package}.`;
	const symbols = [...service, ...messageType, ...enumType].map((one) => prefix + one.name);
	return { name, symbols, bytes: toBinary(FileDescriptorProtoSchema, file) };
}

/** Describes services and their types as `protoc` would, with a file for each package, and the well-known files that these import. */
export function describeServices(services: readonly GrpcService[]): readonly FileDescriptorProto[] {
	const files = new Files(services.map(({ name }) => scopeOf(name)));
	for (const service of services) files.addService(service);
	return files.all;
}

const wellKnownFiles = Object.values<unknown>(wellKnown).filter(
	(one): one is DescFile => (one as DescFile).kind === 'file',
);

class Files {
	/** Those of the services. */
	readonly #packages: readonly string[];
	readonly #files = new Map<string, FileDescriptorProto>();
	readonly #declared = new Set<string>();

	constructor(packages: readonly string[]) {
		this.#packages = packages;
	}

	get all(): readonly FileDescriptorProto[] {
		return [...this.#files.values()];
	}

	addService({ name, methods }: GrpcService): void {
		const file = this.#fileOf(scopeOf(name));
		const method = methods.map(({ name, operation, request, response, errors }) => {
			for (const { type } of [request, response, ...errors.values()]) this.#use(type, file);
			return {
				name,
				inputType: `.${request.type.name}`,
				outputType: `.${response.type.name}`,
				serverStreaming: operation.streaming,
				...(operation.deprecated && { options: { deprecated: true } }),
			};
		});
		file.service.push(create(ServiceDescriptorProtoSchema, { name: shortNameOf(name), method }));
	}

	/** Declares a type if it is new, and imports it into the file that uses it. */
	#use(type: FieldType, user: FileDescriptorProto): void {
		const file = this.#homeOf(type) ?? user;
		if (file !== user && !user.dependency.includes(file.name)) user.dependency.push(file.name);
	}

	#homeOf(type: FieldType): FileDescriptorProto | undefined {
		if (type === 'value') return this.#wellKnownFileOf('google.protobuf.Value');
		if (typeof type === 'string' || !(isMessage(type) || type.values)) return undefined;
		return this.#wellKnownFileOf(type.name) ?? this.#declare(type);
	}

	#wellKnownFileOf(name: string): FileDescriptorProto | undefined {
		const found = wellKnownFiles.find(({ messages, enums }) =>
			[...messages, ...enums].some(({ typeName }) => `${name}.`.startsWith(`${typeName}.`)),
		);
		for (const { proto } of found ? [found, ...found.dependencies] : [])
			this.#files.set(proto.name, proto);
		return found?.proto;
	}

	#declare(type: MessageType | ScalarType): FileDescriptorProto {
		const { name } = type;
		const file = this.#fileOf(this.#packageOf(name));
		if (this.#declared.has(name)) return file;
		this.#declared.add(name);
		if (isMessage(type)) {
			describeFields(type, messageIn(file, name));
			for (const field of type.fields.values()) this.#use(field.type, file);
		} else {
			const outer = scopeOf(name) === file.package ? file : messageIn(file, scopeOf(name));
			outer.enumType.push(describeEnum(type));
		}
		return file;
	}

	/** A full name does not show where its package ends. By convention, only the names of messages are capitalised. */
	#packageOf(name: string): string {
		const scope = scopeOf(name);
		const isMessage = /^[A-Z]/.test(shortNameOf(scope)) && !this.#packages.includes(scope);
		return isMessage || this.#declared.has(scope) ? this.#packageOf(scope) : scope;
	}

	#fileOf(name: string): FileDescriptorProto {
		const segments = name === '' ? [] : name.split('.');
		const path = [...segments, `${segments[0] ?? 'service'}.proto`].join('/');
		const file =
			this.#files.get(path) ??
			create(FileDescriptorProtoSchema, { name: path, package: name, syntax: 'proto3' });
		this.#files.set(path, file);
		return file;
	}
}

/** Finds or adds a message, and those around it. One that no operation uses stays empty. */
function messageIn(file: FileDescriptorProto, fullName: string): DescriptorProto {
	const [scope, name] = [scopeOf(fullName), shortNameOf(fullName)];
	const siblings = scope === file.package ? file.messageType : messageIn(file, scope).nestedType;
	const known = siblings.find((one) => one.name === name);
	if (known !== undefined) return known;
	const added = create(DescriptorProtoSchema, { name });
	siblings.push(added);
	return added;
}

function scopeOf(name: string): string {
	return name.slice(0, Math.max(0, name.lastIndexOf('.')));
}

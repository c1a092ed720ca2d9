import { create, toBinary } from '@bufbuild/protobuf';
import {
	type DescriptorProto,
	DescriptorProtoSchema,
	type FieldDescriptorProto,
	FieldDescriptorProtoSchema,
	FileDescriptorProtoSchema,
	file_google_protobuf_struct,
	FieldDescriptorProto_Label as Label,
	FieldDescriptorProto_Type as Type,
} from '@bufbuild/protobuf/wkt';
import type { Field, FieldType, MessageType } from '@flotilla/http/protobuf';

/** A method of a service, for clients that ask by reflection. */
export interface DescribedMethod {
	/** `Place` */
	readonly name: string;
	readonly request: MessageType;
	readonly response: MessageType;
	readonly isStreaming: boolean;
	readonly isDeprecated: boolean;
}

export interface DescribedService {
	/** `orders.v1` */
	readonly package: string;
	/** `Orders` */
	readonly name: string;
	readonly methods: readonly DescribedMethod[];
	readonly types: readonly MessageType[];
}

/** An encoded `FileDescriptorProto`. */
export interface DescribedFile {
	/** `orders/v1/orders.proto` */
	readonly name: string;
	/** The full names of its services and messages. */
	readonly symbols: readonly string[];
	readonly bytes: Uint8Array;
}

/** The file of `google.protobuf.Value`, which other files import. */
export const structFile: DescribedFile = {
	name: 'google/protobuf/struct.proto',
	symbols: ['Struct', 'Value', 'ListValue', 'NullValue'].map((name) => `google.protobuf.${name}`),
	bytes: toBinary(FileDescriptorProtoSchema, file_google_protobuf_struct.proto),
};

/** Describes a service and its messages, as `protoc` would from a file. */
export function describeService(service: DescribedService): DescribedFile {
	const { package: name, methods, types } = service;
	const file = `${name.replaceAll('.', '/')}/${name.split('.')[0]}.proto`;
	const descriptor = create(FileDescriptorProtoSchema, {
		name: file,
		package: name,
		syntax: 'proto3',
		dependency: [structFile.name],
		messageType: types.map(describeMessage),
		service: [
			{
				name: service.name,
				method: methods.map(({ name, request, response, isStreaming, isDeprecated }) => ({
					name,
					inputType: `.${request.name}`,
					outputType: `.${response.name}`,
					serverStreaming: isStreaming,
					...(isDeprecated && { options: { deprecated: true } }),
				})),
			},
		],
	});
	return {
		name: file,
		symbols: [`${name}.${service.name}`, ...types.map((type) => type.name)],
		bytes: toBinary(FileDescriptorProtoSchema, descriptor),
	};
}

function describeMessage({ name, fields }: MessageType): DescriptorProto {
	const all = [...fields.values()];
	// Presence of a scalar is a `oneof` with one field.
	const present = all.filter(({ type, shape }) => shape === 'single' && isScalar(type));
	return create(DescriptorProtoSchema, {
		name: name.slice(name.lastIndexOf('.') + 1),
		field: all.map((field) => {
			const index = present.indexOf(field);
			return describeField(
				field,
				name,
				index < 0 ? {} : { proto3Optional: true, oneofIndex: index },
			);
		}),
		oneofDecl: present.map((field) => ({ name: `_${protoName(field)}` })),
		nestedType: all
			.filter(({ shape }) => shape === 'map')
			.map((field) => ({
				name: entryName(field),
				options: { mapEntry: true },
				field: [
					{ name: 'key', number: 1, label: Label.OPTIONAL, type: Type.STRING },
					{ name: 'value', number: 2, label: Label.OPTIONAL, ...typeOf(field.type) },
				],
			})),
	});
}

function describeField(
	field: Field,
	message: string,
	presence: { readonly proto3Optional?: boolean; readonly oneofIndex?: number },
): FieldDescriptorProto {
	const { number, name, type, shape } = field;
	return create(FieldDescriptorProtoSchema, {
		name: protoName(field),
		jsonName: name,
		number,
		label: shape === 'single' ? Label.OPTIONAL : Label.REPEATED,
		...(shape === 'map'
			? { type: Type.MESSAGE, typeName: `.${message}.${entryName(field)}` }
			: typeOf(type)),
		...presence,
	});
}

/** The name of a field, or one like it where Protocol Buffers do not allow it. */
function protoName({ name, number }: Field): string {
	return /^[A-Za-z]\w*$/.test(name) ? name : `field_${number}`;
}

/** As `protoc` names it, which some clients check. */
function entryName(field: Field): string {
	const words = protoName(field).split('_');
	return `${words.map((word) => word.charAt(0).toUpperCase() + word.slice(1)).join('')}Entry`;
}

function isScalar(type: FieldType): boolean {
	return typeof type === 'string' && type !== 'value';
}

const scalars = {
	string: Type.STRING,
	bytes: Type.BYTES,
	hex: Type.BYTES,
	bool: Type.BOOL,
	int32: Type.INT32,
	int64: Type.INT64,
	sfixed64: Type.SFIXED64,
	double: Type.DOUBLE,
} as const;

function typeOf(type: FieldType): { readonly type: Type; readonly typeName?: string } {
	if (type === 'value') return { type: Type.MESSAGE, typeName: '.google.protobuf.Value' };
	return typeof type === 'object'
		? { type: Type.MESSAGE, typeName: `.${type.name}` }
		: { type: scalars[type] };
}

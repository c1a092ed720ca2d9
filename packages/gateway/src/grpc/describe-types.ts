import { create } from '@bufbuild/protobuf';
import {
	type DescriptorProto,
	DescriptorProtoSchema,
	type EnumDescriptorProto,
	EnumDescriptorProtoSchema,
	type FieldDescriptorProto,
	FieldDescriptorProtoSchema,
	FieldDescriptorProto_Label as Label,
	OneofDescriptorProtoSchema,
	FieldDescriptorProto_Type as Type,
} from '@bufbuild/protobuf/wkt';
import {
	type Field,
	type FieldType,
	isMessage,
	type MessageType,
	type ScalarType,
} from '@flotilla/http/protobuf';

/** Adds the fields of a message to its descriptor, which may have nested types already. */
export function describeFields({ name, fields }: MessageType, descriptor: DescriptorProto): void {
	// The fields of a `oneof` must follow each other.
	const all = [...Map.groupBy(fields.values(), (field) => field.oneof ?? field).values()].flat();
	// Presence of a scalar is a `oneof` with one field, after the real ones.
	const oneofs = [
		...new Set(all.flatMap(({ oneof }) => oneof ?? [])),
		...all.filter(isOptionalScalar).map((field) => `_${protoName(field)}`),
	];
	descriptor.oneofDecl = oneofs.map((one) => create(OneofDescriptorProtoSchema, { name: one }));
	descriptor.field = all.map((field) => describeField(field, name, oneofs));
	descriptor.nestedType.push(...all.filter(({ shape }) => shape === 'map').map(describeEntry));
}

export function describeEnum({ name: fullName, values = {} }: ScalarType): EnumDescriptorProto {
	const name = shortNameOf(fullName);
	const given = Object.entries(values).map(([name, number]) => ({ name, number }));
	// In proto3 the first value is 0, which an enum of proto2 may lack.
	const zero = given.find(({ number }) => number === 0) ?? { name: `${name}_ZERO`, number: 0 };
	const hasAliases = new Set(Object.values(values)).size < given.length;
	return create(EnumDescriptorProtoSchema, {
		name,
		value: [...new Set([zero, ...given])],
		...(hasAliases && { options: { allowAlias: true } }),
	});
}

/** `Order` for `orders.v1.Order`. */
export function shortNameOf(name: string): string {
	return name.slice(name.lastIndexOf('.') + 1);
}

function describeField(
	field: Field,
	message: string,
	oneofs: readonly string[],
): FieldDescriptorProto {
	const { number, name, type, shape, oneof } = field;
	return create(FieldDescriptorProtoSchema, {
		name: protoName(field),
		jsonName: name,
		number,
		label: shape === 'single' ? Label.OPTIONAL : Label.REPEATED,
		...(shape === 'map'
			? { type: Type.MESSAGE, typeName: `.${message}.${entryName(field)}` }
			: typeOf(type)),
		...(oneof !== undefined && { oneofIndex: oneofs.indexOf(oneof) }),
		...(isOptionalScalar(field) && {
			proto3Optional: true,
			oneofIndex: oneofs.indexOf(`_${protoName(field)}`),
		}),
	});
}

function describeEntry(field: Field): DescriptorProto {
	return create(DescriptorProtoSchema, {
		name: entryName(field),
		options: { mapEntry: true },
		field: [
			{ name: 'key', number: 1, label: Label.OPTIONAL, ...typeOf(field.key ?? 'string') },
			{ name: 'value', number: 2, label: Label.OPTIONAL, ...typeOf(field.type) },
		],
	});
}

/** The name of a field, or one like it where Protocol Buffers do not allow it. */
function protoName({ name, declaredName = name, number }: Field): string {
	return /^[A-Za-z]\w*$/.test(declaredName) ? declaredName : `field_${number}`;
}

/** As `protoc` names it, which some clients check. */
function entryName(field: Field): string {
	const words = protoName(field).split('_');
	return `${words.map((word) => word.charAt(0).toUpperCase() + word.slice(1)).join('')}Entry`;
}

function isOptionalScalar({ type, shape, absent, oneof }: Field): boolean {
	return (
		shape === 'single' &&
		absent !== 'zero' &&
		oneof === undefined &&
		type !== 'value' &&
		!isMessage(type)
	);
}

function typeOf(type: FieldType): { readonly type: Type; readonly typeName?: string } {
	if (type === 'value') return { type: Type.MESSAGE, typeName: '.google.protobuf.Value' };
	if (isMessage(type)) return { type: Type.MESSAGE, typeName: `.${type.name}` };
	if (typeof type === 'object' && type.values)
		return { type: Type.ENUM, typeName: `.${type.name}` };
	const name = typeof type === 'object' ? type.name : type;
	return { type: Type[name.toUpperCase() as keyof typeof Type] };
}

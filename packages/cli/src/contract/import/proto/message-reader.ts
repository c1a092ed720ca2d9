import { protoFieldName, wrappedScalars } from 'flotilla/internal';
import protobuf from 'protobufjs';
import type { Notes } from '../notes.ts';
import { type Definitions, referenceTo, type SchemaNode } from '../schemas/schema-node.ts';
import { nameOf, noteOptions } from './load-proto.ts';

/** The well-known types whose values are no objects of their fields, with the type of their JSON. */
const wellKnown: ReadonlyMap<string, SchemaNode> = new Map(
	Object.entries({
		Timestamp: { type: 'string' },
		Duration: { type: 'string' },
		Struct: { type: 'object' },
		ListValue: { type: 'array' },
		NullValue: { type: 'null' },
		Value: {},
		...Object.fromEntries(
			Object.entries(wrappedScalars).map(([name, scalar]) => [name, { type: jsonTypeOf(scalar) }]),
		),
	}).map(([name, node]) => [`google.protobuf.${name}`, node]),
);

/** Converts the messages and enums that methods use. */
export class MessageReader {
	readonly #definitions = new Map<string, SchemaNode>();
	readonly #notes: Notes;

	constructor(notes: Notes) {
		this.#notes = notes;
	}

	get definitions(): Definitions {
		return this.#definitions;
	}

	/** Returns a reference to the type. Even a well-known message is an object of its fields here, as a request must be. */
	read(type: protobuf.Type | protobuf.Enum): SchemaNode {
		const name = nameOf(type);
		if (!this.#definitions.has(name)) {
			// Known before its fields are, because it may contain itself.
			const node: SchemaNode = textsOf(type);
			this.#definitions.set(name, node);
			noteOptions(type, this.#notes);
			Object.assign(
				node,
				type instanceof protobuf.Enum
					? { 'x-protobuf-enum': { name, values: { ...type.values } } }
					: this.#message(type),
			);
		}
		return referenceTo(name);
	}

	#message(type: protobuf.Type): SchemaNode {
		const name = nameOf(type);
		if (wellKnown.has(name) || /^google\.protobuf\.(?:Any|FieldMask)$/.test(name)) {
			this.#notes.add(
				name,
				'A well-known type is an object of its fields, also in the JSON of Connect',
			);
		}
		const fields = type.fieldsArray.filter((field) => this.#isExpressible(field));
		return {
			type: 'object',
			'x-protobuf-message': name,
			properties: Object.fromEntries(fields.map((field) => [keyOf(field), this.#field(field)])),
			required: fields.filter(({ required }) => required).map(keyOf),
		};
	}

	#isExpressible(field: protobuf.Field): boolean {
		const kind = field.declaringField ? 'extensions' : field.delimited ? 'groups' : undefined;
		if (kind !== undefined)
			this.#notes.add(
				nameOf(field.declaringField ?? field),
				`Left out, because ${kind} are not supported`,
			);
		if (keyOf(field) !== field.jsonName)
			this.#notes.add(
				nameOf(field),
				'A field has its number in its name, because another field or every object has that name',
			);
		return kind === undefined;
	}

	#field(field: protobuf.Field): SchemaNode {
		const { id: number, protoName: name, partOf, options } = field;
		noteOptions(field, this.#notes);
		const declared = {
			number,
			...(name !== protoFieldName(keyOf(field)) && { name }),
			...(partOf && !options?.proto3_optional && { oneof: partOf.name }),
		};
		return { ...this.#shape(field), ...textsOf(field), 'x-protobuf-field': declared };
	}

	#shape(field: protobuf.Field): SchemaNode {
		const value = this.#value(field);
		if (field.repeated) return { type: 'array', items: value, default: [] };
		if (!(field instanceof protobuf.MapField)) return { ...value, default: this.#defaultOf(field) };
		const key = field.keyType !== 'string' && { 'x-protobuf-key': field.keyType };
		return {
			type: 'object',
			propertyNames: { type: 'string' },
			additionalProperties: value,
			default: {},
			...key,
		};
	}

	#value({ resolvedType, type }: protobuf.Field): SchemaNode {
		if (resolvedType === null) return { type: jsonTypeOf(type), 'x-protobuf-type': type };
		const name = nameOf(resolvedType);
		return wellKnown.has(name)
			? { ...wellKnown.get(name), 'x-protobuf-type': name }
			: this.read(resolvedType);
	}

	/** Returns `undefined` for a field whose absence a handler can see. */
	#defaultOf(field: protobuf.Field): unknown {
		const { resolvedType, type, typeDefault, partOf } = field;
		const given: unknown = field.options?.default;
		if (resolvedType instanceof protobuf.Type || (field.hasPresence && given === undefined))
			return undefined;
		const isInexact =
			typeof given === 'number' &&
			!(type.endsWith('64') ? Number.isSafeInteger(given) : Number.isFinite(given));
		// The parser does not distinguish an escaped byte from a character.
		const isAmbiguous = type === 'bytes' && /\P{ASCII}/u.test(String(given));
		if (partOf || isInexact || isAmbiguous) {
			this.#notes.add(
				nameOf(field),
				'A default is left out, because it is in a oneof, is not finite, exceeds 53 bits, or has bytes beyond ASCII',
			);
			return undefined;
		}
		if (resolvedType !== null)
			return wellKnown.has(nameOf(resolvedType))
				? null
				: (given ?? Object.keys(resolvedType.values)[0]);
		if (type === 'bytes') return Buffer.from(String(given ?? ''), 'latin1').toString('base64');
		return type.endsWith('64') ? String(given ?? 0) : typeDefault;
	}
}

/** The key of a field in an object. */
export function keyOf({ jsonName, id, parent }: protobuf.Field): string {
	const isTaken = (parent as protobuf.Type).fieldsArray.some(
		(other) => other.jsonName === jsonName && other.id < id,
	);
	return isTaken || jsonName in Object.prototype ? `${jsonName}_${id}` : jsonName;
}

function textsOf({ comment, options }: protobuf.ReflectionObject): SchemaNode {
	return { description: comment, deprecated: options?.deprecated };
}

function jsonTypeOf(scalar: string): string {
	if (scalar === 'bool') return 'boolean';
	return /64$|^string$|^bytes$/.test(scalar) ? 'string' : 'number';
}

import {
	enumType,
	type Field,
	type FieldType,
	isMessage,
	type MessageType,
	messageType,
	protoJsonTypes,
	zeroOf,
} from '@flotilla/http/protobuf';
import { type Contract, FlotillaError } from 'flotilla';
import {
	type ContractsLock,
	capitalized,
	type Form,
	fieldNumbers,
	formsOf,
	type JsonSchema,
	type LocatedSchema,
	protobufAnnotationsOf,
	protocolKind,
	protoFieldName,
} from 'flotilla/internal';

/** A schema as a message. A value that is no object travels in the field `value` of one. */
export interface SchemaMessage {
	readonly type: MessageType;
	readonly isWrapped: boolean;
}

/** The message that carries a value. */
export function wrapped({ isWrapped }: SchemaMessage, value: unknown): unknown {
	return isWrapped ? { value } : (value ?? {});
}

/** The value in a message. */
export function unwrapped({ isWrapped }: SchemaMessage, message: unknown): unknown {
	return isWrapped ? (message as { readonly value?: unknown } | null)?.value : message;
}

const empty = messageType('google.protobuf.Empty', {});

/** The messages of one contract, made from its locked schemas. Names, numbers and types from `flotilla/protobuf` come first. */
export class ContractMessages {
	readonly #lock: ContractsLock;
	/** `orders.v1` */
	readonly #contract: string;
	readonly #package: string;
	/** Whether it stands for a service of an existing `.proto` file. */
	readonly #isImported: boolean;
	readonly #root: { readonly $defs: Readonly<Record<string, JsonSchema>> };
	readonly #types = new Map<string, MessageType>();

	constructor(lock: ContractsLock, { name, version, definition }: Contract) {
		const contract = `${name}.v${version}`;
		this.#isImported = definition.grpc !== undefined;
		this.#lock = lock;
		this.#contract = contract;
		this.#package = contract.replaceAll('-', '_');
		this.#root = { $defs: lock.contracts[contract]?.$defs ?? {} };
	}

	/** The message of a schema with a name in the lock, such as `place.input`. An absent schema has no fields. */
	of(name: string): SchemaMessage {
		const schema = this.#root.$defs[name];
		if (schema === undefined)
			return { type: this.#isImported ? empty : this.#add(name, new Map()), isWrapped: false };
		const { type, shape, key } = this.#kindOf({ schema, name });
		if (isMessage(type) && type.json === undefined && shape === 'single')
			return { type, isWrapped: false };
		const value: Field = {
			number: 1,
			name: 'value',
			type,
			shape,
			key,
			absent: absentOf(shape, true),
		};
		return { type: this.#add(`${name}.value`, new Map([[1, value]])), isWrapped: true };
	}

	#add(name: string, fields: MessageType['fields'], declared?: string): MessageType {
		const type = { name: declared ?? `${this.#package}.${this.#messageName(name)}`, fields };
		this.#types.set(name, type);
		return type;
	}

	/** `PlaceInputAddress` for `place.input.address`; a name that an author gave stays, unless the service has it. */
	#messageName(name: string): string {
		const joined = name.split('.').map(capitalized).join('').replaceAll(/\W/g, '_');
		const service = capitalized(this.#contract.replace(/\.v\d+$/, ''));
		const isTaken = joined === service || (name !== joined && joined in this.#root.$defs);
		return isTaken ? `${joined}_` : joined;
	}

	#kindOf(
		located: LocatedSchema,
	): Pick<Field, 'type' | 'shape' | 'key'> & { readonly isNullable: boolean } {
		const forms = formsOf(located, this.#root);
		const isNullable = forms.some(isNull);
		const [form] = forms.filter((one) => !isNull(one));
		const declared = declaredType(form ?? forms[0]);
		if (declared !== undefined)
			return { type: declared, shape: 'single', isNullable: isNullable && form !== undefined };
		const kind = protocolKind(forms);
		if (form === undefined) return { type: 'value', shape: 'single', isNullable };
		switch (kind.gRPC) {
			case 'int':
				return { type: kind.GraphQL === 'Int' ? 'int32' : 'int64', shape: 'single', isNullable };
			case 'string':
			case 'bool':
			case 'double':
				return { type: kind.gRPC, shape: 'single', isNullable };
			case 'message':
				return { type: this.#messageOf(form), shape: 'single', isNullable };
			case 'repeated':
				return { type: this.#itemOf(form, form.node.items), shape: 'list', isNullable };
			case 'map':
				return {
					type: this.#itemOf(form, form.node.additionalProperties),
					shape: 'map',
					key: protoJsonTypes.get(protobufAnnotationsOf(form.node)['x-protobuf-key'] ?? ''),
					isNullable,
				};
			default:
				return { type: 'value', shape: 'single', isNullable };
		}
	}

	/** Protocol Buffers have no list of lists, and no `null` in a list. */
	#itemOf({ name, node }: Form, schema: unknown): FieldType {
		if ('prefixItems' in node || 'patternProperties' in node) return 'value';
		const { type, shape, isNullable } = this.#kindOf({ schema: schema ?? true, name });
		return shape === 'single' && !isNullable ? type : 'value';
	}

	#messageOf({ name, node }: Form): MessageType {
		const known = this.#types.get(name);
		if (known !== undefined) return known;
		const fields = new Map<number, Field>();
		// Known before its fields are, because it may contain itself.
		const type = this.#add(name, fields, protobufAnnotationsOf(node)['x-protobuf-message']);
		for (const [field, number] of this.#numbersOf(name, node)) {
			const other = fields.get(number)?.name;
			if (other !== undefined)
				this.#reject(`${name} has the number ${number} for both '${other}' and '${field}'`);
			fields.set(number, { number, ...this.#fieldOf(name, node, field) });
		}
		return type;
	}

	#numbersOf(name: string, node: JsonSchema): readonly (readonly [string, number])[] {
		const properties = node.properties as JsonSchema;
		const declared = Object.entries(properties).map(
			([field, schema]) =>
				[field, protobufAnnotationsOf(schema)['x-protobuf-field']?.number] as const,
		);
		if (!('x-protobuf-message' in node) && declared.every(([, number]) => number === undefined)) {
			return [...fieldNumbers(this.#lock, this.#contract, name)].filter(([field]) =>
				Object.hasOwn(properties, field),
			);
		}
		return declared.map(([field, number]) => [
			field,
			number ??
				this.#reject(
					`${name}.${field} needs a number, like the other fields: proto.field(number, schema)`,
				),
		]);
	}

	#fieldOf(owner: string, node: JsonSchema, name: string): Omit<Field, 'number'> {
		const schema = (node.properties as Readonly<Record<string, JsonSchema>>)[name];
		const { isNullable, ...kind } = this.#kindOf({ schema, name: `${owner}.${name}` });
		const isRequired = ((node.required ?? []) as readonly string[]).includes(name);
		const absent = isRequired ? absentOf(kind.shape, isNullable) : 'nothing';
		if (!('x-protobuf-message' in node)) return { name, ...kind, absent };
		const { name: declaredName = protoFieldName(name), oneof } =
			protobufAnnotationsOf(schema)['x-protobuf-field'] ?? {};
		const field = { name, ...kind, declaredName, oneof };
		// The decoder supplies these defaults, because a validator would not apply its rules to them.
		if (kind.shape !== 'single') return { ...field, absent: 'empty' };
		const isScalar = !isMessage(kind.type) && kind.type !== 'value' && !isNullable;
		const hasZero = isScalar && (isRequired || schema?.default === zeroOf(kind.type));
		return { ...field, absent: hasZero ? 'zero' : absent };
	}

	#reject(reason: string): never {
		throw new FlotillaError(
			'FLOTILLA_CONTRACT_INVALID',
			`${this.#contract} is invalid: ${reason}.`,
		);
	}
}

function declaredType(form: Form | undefined): FieldType | undefined {
	const { 'x-protobuf-enum': declared, 'x-protobuf-type': name = '' } = protobufAnnotationsOf(
		form?.node,
	);
	return declared === undefined
		? protoJsonTypes.get(name)
		: enumType(declared.name, declared.values);
}

/** Returns how an object represents a required field that is absent in its message. */
function absentOf(shape: Field['shape'], isNullable: boolean): Field['absent'] {
	if (shape !== 'single') return 'empty';
	return isNullable ? 'null' : 'nothing';
}

function isNull({ type, node }: Form): boolean {
	return type === 'null' || (type === 'constant' && node.const === null);
}

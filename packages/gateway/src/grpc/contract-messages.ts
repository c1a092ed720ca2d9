import type { Field, FieldType, MessageType } from '@flotilla/http/protobuf';
import {
	type ContractsLock,
	type Form,
	fieldNumbers,
	formsOf,
	type JsonSchema,
	type LocatedSchema,
	protocolKind,
} from 'flotilla/gateway';

/** A schema as a message. A value that is no object travels in the field `value` of one. */
export interface SchemaMessage {
	readonly type: MessageType;
	readonly isWrapped: boolean;
}

/** The messages of one contract, made from its locked schemas. */
export class ContractMessages {
	readonly #lock: ContractsLock;
	/** `orders.v1` */
	readonly #contract: string;
	readonly #package: string;
	readonly #root: { readonly $defs: Readonly<Record<string, JsonSchema>> };
	readonly #types = new Map<string, MessageType>();

	constructor(lock: ContractsLock, contract: string) {
		this.#lock = lock;
		this.#contract = contract;
		this.#package = packageOf(contract);
		this.#root = { $defs: lock.contracts[contract]?.$defs ?? {} };
	}

	/** All messages that were asked for, with those inside of them. */
	get types(): readonly MessageType[] {
		return [...this.#types.values()];
	}

	/** The message of a schema with a name in the lock, such as `place.input`. An absent schema has no fields. */
	of(name: string): SchemaMessage {
		const schema = this.#root.$defs[name];
		if (schema === undefined) return { type: this.#add(name, new Map()), isWrapped: false };
		const { type, shape } = this.#kindOf({ schema, name });
		if (typeof type === 'object' && shape === 'single') return { type, isWrapped: false };
		const value: Field = { number: 1, name: 'value', type, shape, absent: absentOf(shape, true) };
		return { type: this.#add(`${name}.value`, new Map([[1, value]])), isWrapped: true };
	}

	#add(name: string, fields: MessageType['fields']): MessageType {
		const type = { name: `${this.#package}.${this.#messageName(name)}`, fields };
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
	): Pick<Field, 'type' | 'shape'> & { readonly isNullable: boolean } {
		const forms = formsOf(located, this.#root);
		const isNullable = forms.some(isNull);
		const [form] = forms.filter((one) => !isNull(one));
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
		const type = this.#add(name, fields);
		const required = new Set((node.required ?? []) as readonly string[]);
		const properties = node.properties as Readonly<Record<string, unknown>>;
		for (const [field, number] of fieldNumbers(this.#lock, this.#contract, name)) {
			if (!Object.hasOwn(properties, field)) continue;
			const located = { schema: properties[field], name: `${name}.${field}` };
			const { type, shape, isNullable } = this.#kindOf(located);
			const absent = required.has(field) ? absentOf(shape, isNullable) : 'nothing';
			fields.set(number, { number, name: field, type, shape, absent });
		}
		return type;
	}
}

/** Returns how an object represents a required field that is absent in its message. */
function absentOf(shape: Field['shape'], isNullable: boolean): Field['absent'] {
	if (shape !== 'single') return 'empty';
	return isNullable ? 'null' : 'nothing';
}

/** The package of a contract: `order_history.v1` for `order-history.v1`. */
export function packageOf(contract: string): string {
	return contract.replaceAll('-', '_');
}

/** `OrderHistory` for `order-history`, `CancelAll` for `cancelAll`. */
export function capitalized(name: string): string {
	return name.replaceAll(/(?:^|-)(\w)/g, (_, letter: string) => letter.toUpperCase());
}

function isNull({ type, node }: Form): boolean {
	return type === 'null' || (type === 'constant' && node.const === null);
}

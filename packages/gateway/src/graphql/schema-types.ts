import {
	allowedTypes,
	itemSchemas,
	type JsonSchema,
	type KnownField,
	knownFields,
	resolveReference,
} from 'flotilla/internal';
import {
	GraphQLBoolean,
	GraphQLEnumType,
	type GraphQLFieldConfigMap,
	GraphQLFloat,
	type GraphQLInputFieldConfig,
	GraphQLInputObjectType,
	type GraphQLInputType,
	GraphQLInt,
	GraphQLList,
	type GraphQLNamedType,
	GraphQLNonNull,
	type GraphQLNullableOutputType,
	GraphQLObjectType,
	type GraphQLOutputType,
	GraphQLString,
	GraphQLUnionType,
	specifiedScalarTypes,
} from 'graphql';
import type { Batching } from '../graphql-link.ts';
import { throwInvalidOptions } from '../rejections.ts';
import type { RequestCalls } from './request-calls.ts';
import { Json, SafeInt } from './scalars.ts';

/** A value of a contract, and the name of its type if its schema has none. */
export interface TypedValue extends KnownField {
	/** The schema that contains the definitions. */
	readonly root: JsonSchema;
	/** Made of the names around it: `OrdersList` for the result of `list` of `orders`. */
	readonly place: string;
	/** The version of the contract. */
	readonly version: number;
}

/** Further fields of an object type, beside its own. */
export type MoreFields = (type: string, own: Fields) => Fields;

type Fields = GraphQLFieldConfigMap<unknown, RequestCalls>;

/**
 * Makes GraphQL types of the JSON Schemas of contracts. A type has the name of its schema (`.meta({ id })`), or one made
 * of its place; those of inputs end in `Input`. Values that GraphQL cannot express become `JSON`.
 */
export class SchemaTypes {
	readonly #moreFields: MoreFields;
	readonly #named = new Map<string, { readonly source: string; readonly type: GraphQLNamedType }>();
	/** The types by their schemas, which may contain themselves. */
	readonly #known = new Map<JsonSchema, GraphQLNamedType>();

	/** @param moreFields Called once for each object type of the results. */
	constructor(moreFields: MoreFields) {
		this.#moreFields = moreFields;
		for (const type of [...specifiedScalarTypes, SafeInt, Json]) {
			this.#named.set(type.name, { source: '', type });
		}
		for (const name of ['Query', 'Mutation', 'Subscription']) {
			this.#named.set(name, { source: '', type: Json });
		}
	}

	/** The type of a result or of a part of it. */
	output(value: TypedValue): GraphQLOutputType {
		const type = this.#nullableOutput(value);
		return value.required && !mayBeNull(value) ? new GraphQLNonNull(type) : type;
	}

	#nullableOutput(value: TypedValue): GraphQLNullableOutputType {
		switch (kindOf(value)) {
			case 'array':
				return new GraphQLList(this.output(itemOf(value)));
			case 'object':
				return this.#objectOf(value);
			case 'union':
				return this.#unionOf(value);
			default:
				return this.#scalarOf(value);
		}
	}

	/** The type of an input or of a part of it. */
	input(value: TypedValue): GraphQLInputType {
		const kind = kindOf(value);
		const type =
			kind === 'array'
				? new GraphQLList(this.input(itemOf(value)))
				: kind === 'object'
					? this.#inputObjectOf(value)
					: this.#scalarOf(value);
		return value.required && !mayBeNull(value) ? new GraphQLNonNull(type) : type;
	}

	/** The fields of an object in an input, also as arguments. */
	inputFields(value: TypedValue): Record<string, GraphQLInputFieldConfig> {
		return Object.fromEntries(
			fieldsOf({ ...value, place: typeOf(value).name }).map(([name, field]) => [
				name,
				{
					type: this.input(field),
					description: bare(field).description,
					extensions: { mayBeNull: mayBeNull(field) },
				},
			]),
		);
	}

	#objectOf(value: TypedValue): GraphQLObjectType {
		const { name, description, json } = typeOf(value);
		return this.#name(name, json, value.version, (unique) => {
			const fields = (): Fields => {
				const own = Object.fromEntries(
					fieldsOf({ ...value, place: name }).map(([field, inner]) => [
						field,
						{ type: this.output(inner), description: bare(inner).description },
					]),
				);
				return { ...own, ...this.#moreFields(unique, own) };
			};
			return new GraphQLObjectType({ name: unique, description, fields });
		});
	}

	#inputObjectOf(value: TypedValue): GraphQLInputObjectType {
		const { name, description, json } = typeOf(value);
		return this.#name(`${name}Input`, json, value.version, (unique) => {
			const fields = () => this.inputFields(value);
			return new GraphQLInputObjectType({ name: unique, description, fields });
		});
	}

	#unionOf(value: TypedValue): GraphQLUnionType {
		const { name, description, json } = typeOf(value);
		const { field, branches } = unionIn(value) as Alternatives;
		return this.#name(name, json, value.version, (unique) => {
			const types = new Map(
				[...branches].map(([constant, branch]) => {
					const place = `${name}${capitalised(constant)}`;
					return [constant, this.#objectOf({ ...value, place, schemas: [branch] })];
				}),
			);
			return new GraphQLUnionType({
				name: unique,
				description,
				types: [...types.values()],
				resolveType: (given) => types.get(String((given as JsonSchema)[field]))?.name,
			});
		});
	}

	#scalarOf(value: TypedValue) {
		const { name, json } = bare(value);
		switch (kindOf(value)) {
			case 'string': {
				if (name === undefined || !Array.isArray(json.enum) || !json.enum.every(isEnumValue)) {
					return GraphQLString;
				}
				const values = Object.fromEntries(json.enum.map((one) => [one, {}]));
				return this.#name(
					name,
					json,
					value.version,
					(unique) =>
						new GraphQLEnumType({ name: unique, description: typeOf(value).description, values }),
				);
			}
			case 'boolean':
				return GraphQLBoolean;
			case 'integer':
				return isSmall(json) ? GraphQLInt : SafeInt;
			case 'number':
				return GraphQLFloat;
			default:
				return Json;
		}
	}

	/**
	 * Finds the type of this name, or makes it. Two versions of a contract may have different schemas of one name:
	 * the type of the later one is `OrderV2`.
	 */
	#name<T extends GraphQLNamedType>(
		name: string,
		json: JsonSchema,
		version: number,
		make: (name: string) => T,
	): T {
		const same = this.#known.get(json);
		if (same !== undefined) return same as T;
		const source = JSON.stringify(json);
		for (const unique of version === 1 ? [name] : [name, `${name}V${version}`]) {
			const known = this.#named.get(unique);
			if (known !== undefined && known.source !== source) continue;
			const type = (known?.type as T | undefined) ?? make(unique);
			this.#named.set(unique, { source, type });
			this.#known.set(json, type);
			return type;
		}
		throwInvalidOptions(
			`two different schemas have the name '${name}' in GraphQL. Give one of them another name with .meta({ id })`,
		);
	}
}

type Kind = 'string' | 'boolean' | 'integer' | 'number' | 'array' | 'object' | 'union' | 'any';

function kindOf(value: TypedValue): Kind {
	const types = new Set(allowedTypes(value.schemas, value.root) ?? ['any']);
	types.delete('null');
	if (types.has('number')) types.delete('integer');
	const [kind = 'any', ...others] = types;
	if (others.length > 0) return 'any';
	if (kind !== 'object') return kind as Kind;
	const { json } = bare(value);
	if (json.anyOf !== undefined || json.oneOf !== undefined) {
		return unionIn(value) === undefined ? 'any' : 'union';
	}
	const names = fieldsOf(value).map(([name]) => name);
	return names.length > 0 && names.every(isName) ? 'object' : 'any';
}

function mayBeNull({ schemas, root }: TypedValue): boolean {
	return allowedTypes(schemas, root)?.has('null') ?? true;
}

function itemOf(value: TypedValue): TypedValue {
	return { ...value, schemas: itemSchemas(value.schemas, value.root), required: true };
}

/** The items of the list in a result, as optional values. `undefined` unless they are objects with the key field. */
export function itemIn(result: TypedValue, { list, keyField }: Batching): TypedValue | undefined {
	const named = { ...result, place: typeOf(result).name };
	const items = list === undefined ? result : new Map(fieldsOf(named)).get(list);
	if (items === undefined || kindOf(items) !== 'array') return undefined;
	const item = { ...itemOf(items), required: false };
	return new Map(fieldsOf(item)).has(keyField) ? item : undefined;
}

function fieldsOf(value: TypedValue): readonly (readonly [string, TypedValue])[] {
	const { schemas, root, place } = value;
	return [...knownFields({ anyOf: schemas }, root)].map(([name, field]) => [
		name,
		{ ...value, ...field, place: `${place}${capitalised(name)}` },
	]);
}

/** Alternatives that are distinguished by the value of a field. */
interface Alternatives {
	readonly field: string;
	readonly branches: ReadonlyMap<string, unknown>;
}

function unionIn(value: TypedValue): Alternatives | undefined {
	const { json } = bare(value);
	const branches = (json.anyOf ?? json.oneOf ?? []) as readonly unknown[];
	const constants = branches.map((branch) => {
		const fields = fieldsOf({ ...value, schemas: [branch] });
		return new Map(fields.map(([name, field]) => [name, bare(field).json.const]));
	});
	for (const field of constants[0]?.keys() ?? []) {
		const values = constants.map((one) => one.get(field));
		if (!values.every((one) => typeof one === 'string')) continue;
		const byValue = new Map(values.map((one, index) => [one, branches[index]]));
		if (byValue.size === branches.length) return { field, branches: byValue };
	}
	return undefined;
}

/** A schema without references and `null`. */
interface Bare {
	/** The name that its author gave it. */
	readonly name: string | undefined;
	/** The description of the value in its place. */
	readonly description: string | undefined;
	readonly json: JsonSchema;
}

/** The name and the description of a type. An anonymous object has no description: its field has it. */
function typeOf(value: TypedValue): Bare & { readonly name: string } {
	const { name, json } = bare(value);
	const description = name === undefined ? undefined : (json.description as string | undefined);
	return { name: name ?? value.place, description, json };
}

function bare({ schemas, root }: TypedValue): Bare {
	let name: string | undefined;
	let description: string | undefined;
	let json = (schemas.length === 1 ? schemas[0] : { anyOf: schemas }) as JsonSchema;
	const seen = new Set<unknown>();
	for (;;) {
		// References may lead in a circle.
		if (typeof json !== 'object' || json === null || seen.has(json)) {
			return { name, description, json: {} };
		}
		seen.add(json);
		description ??= json.description as string | undefined;
		const branches = (json.anyOf ?? json.oneOf) as readonly JsonSchema[] | undefined;
		const [only, ...others] = branches?.filter(({ type }) => type !== 'null') ?? [];
		if (typeof json.$ref === 'string') {
			const [, given = ''] = /^#\/\$defs\/([^/]+)$/.exec(json.$ref) ?? [];
			if (isName(given)) name ??= given;
			json = resolveReference(json.$ref, root) as JsonSchema;
		} else if (only !== undefined && others.length === 0) json = only;
		else return { name, description, json };
	}
}

function isSmall({ minimum, exclusiveMinimum, maximum, exclusiveMaximum }: JsonSchema): boolean {
	const least = Number(minimum ?? exclusiveMinimum ?? -Infinity);
	const most = Number(maximum ?? exclusiveMaximum ?? Infinity);
	return least >= -(2 ** 31) && most < 2 ** 31;
}

function isName(text: string): boolean {
	return /^(?!__)[_A-Za-z]\w*$/.test(text);
}

function isEnumValue(value: unknown): value is string {
	return typeof value === 'string' && isName(value) && !/^(?:true|false|null)$/.test(value);
}

/** Converts a string to a part of a name: `OrderItems` for `order-items`. */
export function capitalised(text: string): string {
	return text
		.split(/[^A-Za-z0-9_]+/)
		.map((word) => word.charAt(0).toUpperCase() + word.slice(1))
		.join('');
}

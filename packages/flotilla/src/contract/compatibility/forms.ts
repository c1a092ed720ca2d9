import { type JsonSchema, resolveReference } from '../schema.ts';

/** One form that a value may have: a schema without references, alternatives and lists of values. */
export interface Form {
	readonly type: string;
	readonly node: JsonSchema;
	/** The name under which the fields of an object are numbered. */
	readonly name: string;
}

/** A schema at its place in a contract. */
export interface LocatedSchema {
	readonly schema: unknown;
	readonly name: string;
}

/** Keywords that say something to readers or encoders, and nothing about values. */
export const ANNOTATIONS: ReadonlySet<string> = new Set([
	'title',
	'description',
	'examples',
	'default',
	'deprecated',
	'readOnly',
	'writeOnly',
	'$comment',
	'$id',
	'$schema',
	'$defs',
	'id',
	'x-protobuf-enum',
	'x-protobuf-field',
	'x-protobuf-key',
	'x-protobuf-message',
	'x-protobuf-type',
]);

const OF_OBJECTS = ['properties', 'additionalProperties', 'patternProperties', 'required'];
const OF_ARRAYS = ['items', 'prefixItems'];

/**
 * The forms that a schema allows; none for one that allows no value.
 *
 * @param root Where references begin.
 */
export function formsOf(
	{ schema, name }: LocatedSchema,
	root: JsonSchema,
	above: readonly unknown[] = [],
): readonly Form[] {
	if (schema === false || above.includes(schema)) return [];
	if (typeof schema !== 'object' || schema === null) return [{ type: 'anything', node: {}, name }];
	const { $ref, anyOf, oneOf, ...own } = schema as JsonSchema;
	const within = (one: unknown, called = name): readonly Form[] =>
		formsOf({ schema: one, name: called }, root, [...above, schema]).map((form) => ({
			...form,
			node: { ...own, ...form.node },
		}));
	if (typeof $ref === 'string') return within(resolveReference($ref, root), nameIn($ref));
	const alternatives = anyOf ?? oneOf;
	if (Array.isArray(alternatives)) return alternatives.flatMap((one) => within(one));
	return formsOfNode(own, name);
}

/** The name of a schema to which a reference leads: `Order` for `#/$defs/Order`. */
export function nameIn(reference: string): string {
	return reference.replace(/^#\/\$defs\//, '');
}

function formsOfNode(node: JsonSchema, name: string): readonly Form[] {
	const { type, enum: values, ...rest } = node;
	if ('const' in node) return [{ type: 'constant', node: { const: node.const }, name }];
	if (Array.isArray(values)) {
		return values.map((value) => ({ type: 'constant', node: { const: value }, name }));
	}
	if (isNothing(node.not)) return [];
	const types = Array.isArray(type) ? type : [type ?? impliedType(rest)];
	return types.map((one: string) => ({ type: one, node: rest, name }));
}

function isNothing(not: unknown): boolean {
	return typeof not === 'object' && not !== null && Object.keys(not).length === 0;
}

function impliedType(node: JsonSchema): string {
	if (OF_OBJECTS.some((keyword) => keyword in node)) return 'object';
	return OF_ARRAYS.some((keyword) => keyword in node) ? 'array' : 'anything';
}

/** Describes a form in a few words: `string`, `"paid"`, `kind "card"`. */
export function describeForm({ type, node }: Form): string {
	if (type === 'constant') return JSON.stringify(node.const);
	const tag = tagOf(node);
	return tag === undefined ? type : `${tag[0]} ${JSON.stringify(tag[1])}`;
}

/** The field that discriminates between the alternatives of a union, and its value. */
function tagOf(node: JsonSchema): readonly [string, unknown] | undefined {
	const fields = Object.entries((node.properties ?? {}) as Readonly<Record<string, JsonSchema>>);
	const found = fields.find(([, schema]) => 'const' in schema);
	return found && [found[0], found[1].const];
}

/** Forms with the same label are versions of each other. */
export function labelOf(form: Form): string {
	return form.type === 'constant' ? describeForm(form) : `${form.type} ${describeForm(form)}`;
}

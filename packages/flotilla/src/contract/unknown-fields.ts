import { issuePath } from './json-value.ts';
import { type JsonSchema, resolveReference } from './schema.ts';

/** A field of the objects that a JSON Schema describes. */
export interface KnownField {
	/** The schemas that describe its value; a value fits one of them, or all. */
	readonly schemas: readonly unknown[];
	/** Whether every value of the schema has the field. */
	readonly required: boolean;
}

/**
 * Finds the fields of a value that its JSON Schema does not know, as JSON Pointers (RFC 6901), in the
 * order of the value. Does not descend into unknown fields.
 *
 * Validators drop such fields silently, which hides a caller's typing error. Where a schema has several
 * branches, a field is known if any branch knows it; the validator decides whether the branch fits. A
 * schema without rules for a place allows every field there.
 *
 * @param json The schema, draft 2020-12, with `$ref` inside of itself only.
 * @param value JSON. The recursion is as deep as the value: limit its depth first.
 */
export function unknownFields(json: JsonSchema, value: unknown): readonly string[] {
	const found = planOf(json).unknownIn(value);
	return found === undefined ? none : pointersOf(found, '');
}

/** Deletes the fields that `unknownFields` would find. */
export function deleteUnknownFields(json: JsonSchema, value: unknown): void {
	deleteAll(planOf(json).unknownIn(value) ?? [], value as object);
}

function deleteAll(findings: readonly Finding[], value: object): void {
	for (const { key, below } of findings) {
		if (below.length === 0) Reflect.deleteProperty(value, key);
		else deleteAll(below, Reflect.get(value, key));
	}
}

function planOf(json: JsonSchema): Plan {
	let plan = planOfRoot.get(json);
	if (plan === undefined) {
		plan = new Plans(json).of([json]);
		planOfRoot.set(json, plan);
	}
	return plan;
}

/**
 * The known fields of the objects of a schema, by name, including those beside `additionalProperties`.
 *
 * @param root The schema that its references lead into, if it is a part of one.
 */
export function knownFields(
	json: JsonSchema,
	root: JsonSchema = json,
): ReadonlyMap<string, KnownField> {
	return fieldsOf(json, root, new Set());
}

/** The types that a schema allows, such as `string` or `array`; `undefined` when it allows all. */
export function allowedTypes(
	schemas: readonly unknown[],
	root: JsonSchema,
): ReadonlySet<string> | undefined {
	const leaves = leavesOfAll(schemas, root);
	return leaves.includes(anything) ? undefined : new Set(leaves.flatMap(({ types }) => types));
}

/** The schemas of the items of the arrays that a schema allows. */
export function itemSchemas(schemas: readonly unknown[], root: JsonSchema): readonly unknown[] {
	return leavesOfAll(schemas, root)
		.filter(({ types }) => types.includes('array'))
		.flatMap(({ prefix, items }) => [...prefix, items]);
}

/** The schemas of a field of the objects that a schema allows. */
export function keySchemas(
	schemas: readonly unknown[],
	root: JsonSchema,
	key: string,
): readonly unknown[] {
	return schemasOfKey(
		leavesOfAll(schemas, root).filter(({ types }) => types.includes('object')),
		key,
	);
}

/** A schema without branches and references. */
export interface Leaf {
	readonly json: JsonSchema;
	readonly types: readonly string[];
	/** The schemas of the first items of an array, by position. */
	readonly prefix: readonly unknown[];
	/** The schema of the other items. */
	readonly items: unknown;
	/** The cache of `schemasOfLeafKey`, only for names in the schema. */
	readonly fields: Map<string, readonly unknown[]>;
}

export const anything: Leaf = {
	json: {},
	types: ['array', 'object'],
	prefix: [],
	items: true,
	fields: new Map(),
};

const applicators = ['allOf', 'anyOf', 'oneOf'] as const;
const contents = [
	'properties',
	'patternProperties',
	'additionalProperties',
	'prefixItems',
	'items',
	'enum',
	'const',
] as const;

/** Leaves by schema node, cached because every request needs them; a node has one root. */
const leavesOfNode = new WeakMap<object, readonly Leaf[]>();

const planOfRoot = new WeakMap<JsonSchema, Plan>();
const none: readonly string[] = [];

/** A key that is unknown itself, if nothing is below it, or that leads to unknown ones. */
interface Finding {
	readonly key: string | number;
	readonly below: readonly Finding[];
}

/** The plans for the places in the values of one schema. Places with the same schemas share one, so recursion ends. */
class Plans {
	readonly #root: JsonSchema;
	readonly #numbers = new Map<unknown, number>();
	readonly #plans = new Map<string, Plan>();

	constructor(root: JsonSchema) {
		this.#root = root;
	}

	of(given: readonly unknown[]): Plan {
		const schemas = [...new Set(given)];
		const key = schemas.map((schema) => this.#numberOf(schema)).join();
		let plan = this.#plans.get(key);
		if (plan === undefined) {
			plan = new Plan(leavesOfAll(schemas, this.#root), this);
			this.#plans.set(key, plan);
		}
		return plan;
	}

	#numberOf(schema: unknown): number {
		if (!this.#numbers.has(schema)) this.#numbers.set(schema, this.#numbers.size);
		return this.#numbers.get(schema) as number;
	}
}

/** Checks one place of a value. It finds the plans below it on first use; later checks allocate next to nothing. */
class Plan {
	readonly #plans: Plans;
	/** Empty if all fields are allowed, or no object is. */
	readonly #objects: readonly Leaf[];
	readonly #arrays: readonly Leaf[];
	readonly #hasPatterns: boolean;
	/** Items from this position on share a plan. */
	readonly #prefixLength: number;
	/** Only for names in the schema: a client can make up any number of others. */
	readonly #fields = new Map<string, Plan>();
	readonly #items: Plan[] = [];
	#rest: Plan | undefined;

	constructor(leaves: readonly Leaf[], plans: Plans) {
		const strict = leaves.includes(anything) ? [] : leaves;
		const objects = strict.filter(({ types }) => types.includes('object'));
		this.#plans = plans;
		this.#objects = objects.some(isOpen) ? [] : objects;
		this.#arrays = strict.filter(({ types }) => types.includes('array'));
		this.#hasPatterns = objects.some(({ json }) => json.patternProperties !== undefined);
		this.#prefixLength = Math.max(0, ...this.#arrays.map(({ prefix }) => prefix.length));
	}

	/** Returns `undefined` if all fields are known. */
	unknownIn(value: unknown): Finding[] | undefined {
		if (typeof value !== 'object' || value === null) return undefined;
		return Array.isArray(value) ? this.#inItems(value) : this.#inFields(value as JsonSchema);
	}

	#inItems(items: readonly unknown[]): Finding[] | undefined {
		if (this.#arrays.length === 0) return undefined;
		let found: Finding[] | undefined;
		for (let index = 0; index < items.length; index++) {
			const below = this.#ofItem(Math.min(index, this.#prefixLength)).unknownIn(items[index]);
			if (below === undefined) continue;
			found ??= [];
			found.push({ key: index, below });
		}
		return found;
	}

	#inFields(value: JsonSchema): Finding[] | undefined {
		if (this.#objects.length === 0) return undefined;
		let found: Finding[] | undefined;
		for (const key in value) {
			const plan = this.#fields.get(key) ?? this.#planField(key);
			const below = plan === undefined ? [] : plan.unknownIn(value[key]);
			if (below === undefined || !Object.hasOwn(value, key)) continue;
			found ??= [];
			found.push({ key, below });
		}
		return found;
	}

	#ofItem(index: number): Plan {
		this.#items[index] ??= this.#planItem(index);
		return this.#items[index];
	}

	#planItem(index: number): Plan {
		return this.#plans.of(this.#arrays.map(({ prefix, items }) => prefix[index] ?? items));
	}

	/** Returns `undefined` for an unknown field. */
	#planField(key: string): Plan | undefined {
		const isNamed = this.#objects.some(({ json }) => Object.hasOwn(json.properties ?? {}, key));
		const isRest = !isNamed && !this.#hasPatterns;
		if (isRest && this.#rest !== undefined) return this.#rest;
		const schemas = schemasOfKey(this.#objects, key);
		if (schemas.length === 0) return undefined;
		const plan = this.#plans.of(schemas);
		if (isNamed) this.#fields.set(key, plan);
		else if (isRest) this.#rest = plan;
		return plan;
	}
}

function pointersOf(findings: readonly Finding[], parent: string): string[] {
	return findings.flatMap(({ key, below }) => {
		const pointer = issuePath(parent, key);
		return below.length === 0 ? pointer : pointersOf(below, pointer);
	});
}

/** The schemas of a field in objects of these kinds; none if it is unknown to all. */
export function schemasOfKey(objects: readonly Leaf[], key: string): readonly unknown[] {
	return objects.length === 1
		? schemasOfLeafKey(objects[0] as Leaf, key)
		: objects.flatMap((leaf) => schemasOfLeafKey(leaf, key));
}

/** Whether it has no rules for the fields of an object, as a bare `{ "type": "object" }`. */
function isOpen({ json }: Leaf): boolean {
	return (json.properties ?? json.patternProperties ?? json.additionalProperties) === undefined;
}

/** Like `schemasOfKey`, for objects of one kind. */
export function schemasOfLeafKey(leaf: Leaf, key: string): readonly unknown[] {
	const known = leaf.fields.get(key);
	if (known !== undefined) return known;
	if (isOpen(leaf)) return [true];
	const { properties = {}, patternProperties = {}, additionalProperties = false } = leaf.json;
	const isNamed = Object.hasOwn(properties as JsonSchema, key);
	const schemas = isNamed ? [(properties as JsonSchema)[key]] : [];
	for (const [pattern, schema] of Object.entries(patternProperties as JsonSchema)) {
		if (new RegExp(pattern, 'u').test(key)) schemas.push(schema);
	}
	if (schemas.length === 0 && additionalProperties !== false) schemas.push(additionalProperties);
	if (isNamed) leaf.fields.set(key, schemas);
	return schemas;
}

/** The schemas without their branches and references. */
export function leavesOfAll(schemas: readonly unknown[], root: JsonSchema): readonly Leaf[] {
	return schemas.length === 1
		? leavesOf(schemas[0], root)
		: schemas.flatMap((schema) => leavesOf(schema, root));
}

function leavesOf(schema: unknown, root: JsonSchema): readonly Leaf[] {
	if (schema === false) return [];
	if (typeof schema !== 'object' || schema === null) return [anything];
	let leaves = leavesOfNode.get(schema);
	if (leaves === undefined) {
		leaves = [...collectLeaves(schema, root, new Set())];
		leavesOfNode.set(schema, leaves);
	}
	return leaves;
}

/** The branches and references of a schema, resolved. */
function* collectLeaves(schema: unknown, root: JsonSchema, seen: Set<unknown>): Iterable<Leaf> {
	if (schema === false || seen.has(schema)) return;
	if (typeof schema !== 'object' || schema === null) {
		yield anything;
		return;
	}
	seen.add(schema);
	const node = schema as JsonSchema;
	const branches = applicators
		.flatMap((applicator) => (node[applicator] ?? []) as readonly unknown[])
		.filter((branch) => !isPattern(branch));
	if (typeof node.$ref === 'string') branches.push(resolveReference(node.$ref, root));
	for (const branch of branches) yield* collectLeaves(branch, root, seen);
	// Beside branches, a type alone adds nothing: the branches say more.
	if (contents.some((keyword) => keyword in node)) yield leafOf(node);
	else if (branches.length === 0) yield 'type' in node ? leafOf(node) : anything;
}

/** Whether a schema only restricts strings, as in `allOf` for a string with two patterns. */
function isPattern(schema: unknown): boolean {
	return Object.keys(schema ?? {}).join() === 'pattern';
}

function leafOf(node: JsonSchema): Leaf {
	const { prefixItems, items } = node;
	return {
		json: node,
		types: typesOf(node),
		prefix: (prefixItems ?? []) as readonly unknown[],
		items: items ?? true,
		fields: new Map(),
	};
}

function typesOf(node: JsonSchema): readonly string[] {
	if (typeof node.type === 'string') return [node.type];
	if (Array.isArray(node.type)) return node.type as string[];
	if ('const' in node) return [typeOf(node.const)];
	if (Array.isArray(node.enum)) return node.enum.map(typeOf);
	return 'prefixItems' in node || 'items' in node ? ['array'] : ['object'];
}

/** The type of a value in the words of JSON Schema. */
export function typeOf(value: unknown): string {
	if (value === null) return 'null';
	return Array.isArray(value) ? 'array' : typeof value;
}

function fieldsOf(
	schema: unknown,
	root: JsonSchema,
	seen: Set<unknown>,
): ReadonlyMap<string, KnownField> {
	const fields = new Map<string, KnownField>();
	if (typeof schema !== 'object' || schema === null || seen.has(schema)) return fields;
	const node = schema as JsonSchema;
	const below = new Set(seen).add(node);
	const required = new Set((node.required ?? []) as readonly string[]);
	for (const [name, field] of Object.entries((node.properties ?? {}) as JsonSchema)) {
		merge(fields, name, { schemas: [field], required: required.has(name) });
	}
	const all = [
		...(typeof node.$ref === 'string' ? [resolveReference(node.$ref, root)] : []),
		...((node.allOf ?? []) as readonly unknown[]),
	];
	for (const part of all) {
		for (const [name, field] of fieldsOf(part, root, below)) merge(fields, name, field);
	}
	for (const alternatives of [node.anyOf, node.oneOf]) {
		if (!Array.isArray(alternatives)) continue;
		const branches = alternatives.map((branch) => fieldsOf(branch, root, below));
		for (const name of new Set(branches.flatMap((branch) => [...branch.keys()]))) {
			const found = branches.map((branch) => branch.get(name));
			merge(fields, name, {
				schemas: found.flatMap((field) => field?.schemas ?? []),
				required: found.every((field) => field?.required === true),
			});
		}
	}
	for (const name of required) {
		const field = fields.get(name);
		if (field !== undefined) fields.set(name, { ...field, required: true });
	}
	return fields;
}

function merge(fields: Map<string, KnownField>, name: string, field: KnownField): void {
	const known = fields.get(name);
	if (known === undefined) fields.set(name, field);
	else {
		fields.set(name, {
			schemas: [...known.schemas, ...field.schemas],
			required: known.required || field.required,
		});
	}
}

// A validator keeps only the fields of the first alternative that matches. These checks notice the loss in a value.
import { nodesOf } from './json-schema-nodes.ts';
import { issuePath } from './json-value.ts';
import type { Checked, JsonSchema, WireSchema } from './schema.ts';
import { anything, type Leaf, leavesOfAll, schemasOfKey, typeOf } from './unknown-fields.ts';

/** How many levels of a value decide whether it is meant as an alternative. Each level multiplies the cost. */
const FITTING_LEVELS = 3;
const DROPPED =
	'This field would be lost: the alternative of the union that matches first lacks it';

const withUnions = new WeakMap<JsonSchema, boolean>();
const none: readonly string[] = [];

/** Like `schema.check`, for the producer of a value: a field that a union drops is an issue. */
export function checkWhole(schema: WireSchema, value: unknown): Checked | Promise<Checked> {
	const checked = schema.check(value);
	if (!hasUnion(schema.json)) return checked;
	return checked instanceof Promise
		? checked.then((later) => withoutLoss(schema, value, later))
		: withoutLoss(schema, value, checked);
}

/** Returns the result of a check, or issues if it lacks fields of an alternative that the given value is meant as. */
export function withoutLoss(
	{ json }: Pick<WireSchema, 'json'>,
	given: unknown,
	checked: Checked,
): Checked {
	if (checked.issues !== undefined || !hasUnion(json)) return checked;
	const issues: { path: string; message: string }[] = [];
	const visit = (place: Place, kept: unknown): void => {
		const { value, objects, path } = place;
		// A conversion has made something else of it.
		if (typeOf(kept) !== typeOf(value)) return;
		const isKept = (key: string): boolean => Object.hasOwn(kept as object, key);
		const keys = Object.keys(value).filter((key) => value[key] !== undefined);
		const isResultOf = (leaf: Leaf): boolean =>
			keys.every((key) => isKept(key) === knows([leaf], key));
		const lost =
			objects.length > 1 ? keys.filter((key) => !isKept(key) && knows(objects, key)) : none;
		if (lost.length > 0 && objects.some(isResultOf))
			for (const key of lost) issues.push({ path: issuePath(path, key), message: DROPPED });
		for (const [key, inner] of placesIn(place, json)) visit(inner, (kept as JsonSchema)[key]);
	};
	if (isComposite(given)) visit(placeOf([json], json, given, ''), checked.value);
	return issues.length === 0 ? checked : { issues };
}

/**
 * Finds the fields of a value that belong only to alternatives that it is not meant as, such as `iban` beside `kind: 'card'`.
 * Returns JSON Pointers. Call it after `unknownFields` has found none.
 */
export function foreignFields(json: JsonSchema, value: unknown): readonly string[] {
	if (!hasUnion(json) || !isComposite(value)) return none;
	const found: string[] = [];
	const visit = (place: Place): void => {
		for (const key of place.objects.length > 0 ? Object.keys(place.value) : none) {
			if (!knows(place.objects, key)) found.push(issuePath(place.path, key));
		}
		for (const [, inner] of placesIn(place, json)) visit(inner);
	};
	visit(placeOf([json], json, value, ''));
	return found;
}

/** Whether a value has the type, the constants and the required fields of one of the schemas. It may still be invalid. */
export function fitsAny(
	schemas: readonly unknown[],
	root: JsonSchema,
	value: unknown,
	levels: number = FITTING_LEVELS,
): boolean {
	return leavesOfAll(schemas, root).some((leaf) => fits(leaf, root, value, levels));
}

/** An object or a list within a value, with the alternatives that it is meant as. */
interface Place {
	readonly value: JsonSchema;
	readonly path: string;
	readonly objects: readonly Leaf[];
	readonly arrays: readonly Leaf[];
}

function placeOf(
	schemas: readonly unknown[],
	root: JsonSchema,
	value: JsonSchema,
	path: string,
): Place {
	const type = typeOf(value);
	const all = [...new Set(leavesOfAll(schemas, root))].filter(({ types }) => types.includes(type));
	const fitting =
		all.length > 1 ? all.filter((leaf) => fits(leaf, root, value, FITTING_LEVELS)) : all;
	const leaves = fitting.length > 0 ? fitting : all;
	return {
		value,
		path,
		objects: type === 'object' ? leaves : [],
		arrays: type === 'array' ? leaves : [],
	};
}

function* placesIn(
	{ value, path, objects, arrays }: Place,
	root: JsonSchema,
): Iterable<readonly [string, Place]> {
	for (const [key, inner] of Object.entries(value)) {
		if (!isComposite(inner)) continue;
		const schemas = [
			...schemasOfKey(objects, key),
			...arrays.map(({ prefix, items }) => prefix[Number(key)] ?? items),
		];
		if (schemas.some((schema) => schema !== true))
			yield [key, placeOf(schemas, root, inner, issuePath(path, key))];
	}
}

function fits(leaf: Leaf, root: JsonSchema, value: unknown, levels: number): boolean {
	if (leaf === anything) return true;
	const { types, json: node } = leaf;
	const type = typeOf(value);
	if (!types.includes(type) && !(type === 'number' && types.includes('integer'))) return false;
	if (!isComposite(value)) {
		const constants = 'const' in node ? [node.const] : node.enum;
		return !Array.isArray(constants) || constants.includes(value);
	}
	if (levels === 0 || type === 'array') return true;
	const required = (node.required ?? []) as readonly string[];
	if (required.some((key) => value[key] === undefined)) return false;
	return Object.entries(value).every(([key, inner]) => {
		if (inner === undefined) return true;
		const schemas = schemasOfKey([leaf], key);
		return schemas.length === 0
			? node.additionalProperties !== false
			: fitsAny(schemas, root, inner, levels - 1);
	});
}

function knows(objects: readonly Leaf[], key: string): boolean {
	return schemasOfKey(objects, key).length > 0;
}

function isComposite(value: unknown): value is JsonSchema {
	return typeof value === 'object' && value !== null;
}

/** Whether several alternatives describe objects or lists somewhere in a schema. Other schemas cost these checks nothing. */
function hasUnion(json: JsonSchema): boolean {
	let known = withUnions.get(json);
	if (known === undefined) {
		known = nodesOf([json], json).some((node) => isUnion(node, json));
		withUnions.set(json, known);
	}
	return known;
}

function isUnion(node: JsonSchema, root: JsonSchema): boolean {
	if (node.anyOf === undefined && node.oneOf === undefined) return false;
	const leaves = leavesOfAll([node], root);
	return ['object', 'array'].some(
		(type) => leaves.filter(({ types }) => types.includes(type)).length > 1,
	);
}

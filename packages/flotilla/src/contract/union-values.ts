// A validator keeps only the fields of the first alternative that matches. These checks notice the loss in a value.
import { nodesOf } from './json-schema-nodes.ts';
import { issuePath } from './json-value.ts';
import type { Checked, JsonSchema, WireSchema } from './schema.ts';
import {
	anything,
	type Leaf,
	leavesOfAll,
	schemasOfKey,
	schemasOfLeafKey,
	typeOf,
} from './unknown-fields.ts';

/** How many levels of a value decide whether it is meant as an alternative. Each level multiplies the cost. */
const FITTING_LEVELS = 3;
const DROPPED =
	'This field would be lost: the alternative of the union that matches first lacks it';

const withUnions = new WeakMap<JsonSchema, boolean>();
const none: readonly string[] = [];
const noLeaves: readonly Leaf[] = [];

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
	if (checked.issues !== undefined || !hasUnion(json) || keepsAll(given, checked.value))
		return checked;
	const issues: { path: string; message: string }[] = [];
	const visit = (place: Place, kept: unknown): void => {
		const { value, objects } = place;
		// A conversion has made something else of it.
		if (typeOf(kept) !== typeOf(value)) return;
		const isKept = (key: string): boolean => Object.hasOwn(kept as object, key);
		const keys = Object.keys(value).filter((key) => value[key] !== undefined);
		const isResultOf = (leaf: Leaf): boolean =>
			keys.every((key) => isKept(key) === knows([leaf], key));
		const lost =
			objects.length > 1 ? keys.filter((key) => !isKept(key) && knows(objects, key)) : none;
		if (lost.length > 0 && objects.some(isResultOf))
			for (const key of lost)
				issues.push({ path: issuePath(pathOf(place), key), message: DROPPED });
		visitPlacesIn(place, json, (inner) => visit(inner, (kept as JsonSchema)[inner.key]));
	};
	if (isComposite(given)) visit(topOf(json, given), checked.value);
	return issues.length === 0 ? checked : { issues };
}

/** Whether a result has every field of the given value. Most have, and then no alternative needs to be found. */
function keepsAll(given: unknown, kept: unknown): boolean {
	if (!isComposite(given) || typeOf(kept) !== typeOf(given)) return true;
	const result = kept as JsonSchema;
	if (Array.isArray(given)) return given.every((item, index) => keepsAll(item, result[index]));
	for (const key in given) {
		if (given[key] === undefined) continue;
		if (!Object.hasOwn(result, key) || !keepsAll(given[key], result[key])) return false;
	}
	return true;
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
			if (!knows(place.objects, key)) found.push(issuePath(pathOf(place), key));
		}
		visitPlacesIn(place, json, visit);
	};
	visit(topOf(json, value));
	return found;
}

/** Whether a value has the type, the constants and the required fields of one of the schemas. It may still be invalid. */
export function fitsAny(
	schemas: readonly unknown[],
	root: JsonSchema,
	value: unknown,
	levels: number = FITTING_LEVELS,
): boolean {
	for (const leaf of leavesOfAll(schemas, root)) if (fits(leaf, root, value, levels)) return true;
	return false;
}

/** An object or a list within a value, with the alternatives that it is meant as. */
interface Place {
	readonly value: JsonSchema;
	/** `undefined` for the whole value. */
	readonly parent: Place | undefined;
	readonly key: string | number;
	readonly objects: readonly Leaf[];
	readonly arrays: readonly Leaf[];
}

function topOf(json: JsonSchema, value: JsonSchema): Place {
	return placeOf([json], json, { value, parent: undefined, key: '' });
}

function pathOf({ parent, key }: Place): string {
	return parent === undefined ? '' : issuePath(pathOf(parent), key);
}

function placeOf(
	schemas: readonly unknown[],
	root: JsonSchema,
	{ value, parent, key }: Pick<Place, 'value' | 'parent' | 'key'>,
): Place {
	const type = typeOf(value);
	const all = leavesOfAll(schemas, root).filter(
		(leaf, index, leaves) => leaf.types.includes(type) && leaves.indexOf(leaf) === index,
	);
	const fitting =
		all.length > 1 ? all.filter((leaf) => fits(leaf, root, value, FITTING_LEVELS)) : all;
	const leaves = fitting.length > 0 ? fitting : all;
	return {
		value,
		parent,
		key,
		objects: type === 'object' ? leaves : noLeaves,
		arrays: type === 'array' ? leaves : noLeaves,
	};
}

function visitPlacesIn(parent: Place, root: JsonSchema, visit: (place: Place) => void): void {
	const { value: outer, objects, arrays } = parent;
	for (const key of Array.isArray(outer) ? outer.keys() : Object.keys(outer)) {
		const value = (outer as JsonSchema)[key];
		if (!isComposite(value)) continue;
		const schemas =
			typeof key === 'string'
				? schemasOfKey(objects, key)
				: arrays.map(({ prefix, items }) => prefix[key] ?? items);
		if (schemas.some((schema) => schema !== true))
			visit(placeOf(schemas, root, { value, parent, key }));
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
	for (const key of required) if (value[key] === undefined) return false;
	for (const key of Object.keys(value)) {
		if (value[key] === undefined) continue;
		const schemas = schemasOfLeafKey(leaf, key);
		const isFitting =
			schemas.length === 0
				? node.additionalProperties !== false
				: fitsAny(schemas, root, value[key], levels - 1);
		if (!isFitting) return false;
	}
	return true;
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

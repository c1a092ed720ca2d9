// Changes to the schemas of a document that need all its definitions.
import { z } from 'zod';
import { type ImportedOperation, schemasOf } from '../imported-api.ts';
import type { Notes } from '../notes.ts';
import {
	alternativesOf,
	type Definitions,
	keyOf,
	nodesIn,
	type SchemaNode,
	standalone,
} from './schema-node.ts';

/** Adjusts schemas in place where zod would otherwise reject valid values, drop fields, or not compile. */
export function adjustSchemas(
	operations: readonly ImportedOperation[],
	definitions: Definitions,
	notes: Notes,
): void {
	for (const [key, node] of definitions) {
		if (!isOwnAlternative(node, definitions)) continue;
		// Such a schema would be validated without end.
		node.anyOf = alternativesOf(node, definitions).map(({ id: _, ...alternative }) => alternative);
		delete node.$ref;
		notes.add(key, 'A schema is no longer one of its alternatives');
	}
	// First, because an optional field discriminates no union.
	relaxOneWayFields(operations, definitions, notes);
	const owners = [...definitions].map(([name, node]) => ({
		name,
		roots: [node] as readonly SchemaNode[],
	}));
	for (const { name, roots } of [
		...owners,
		...operations.map((one) => ({ name: one.name, roots: schemasOf(one) })),
	]) {
		for (const node of nodesIn(roots)) {
			if ('default' in node && !fitsDefault(node, definitions)) {
				notes.add(
					`${JSON.stringify(node.default)} in ${name}`,
					'Left out, because the default does not match its schema',
				);
				delete node.default;
			}
			if (node.anyOf !== undefined && isAmbiguous(node, definitions)) {
				notes.add(
					name,
					'A union without a discriminating field takes the first alternative that matches, and keeps unknown fields',
				);
				keepUnknownFields(node, definitions);
			}
		}
	}
}

/** One schema may serve both directions, so a field of only one becomes optional. */
function relaxOneWayFields(
	operations: readonly ImportedOperation[],
	definitions: Definitions,
	notes: Notes,
): void {
	for (const [side, flag] of [
		['input', 'readOnly'],
		['output', 'writeOnly'],
	] as const) {
		for (const node of nodesIn(
			operations.map((one) => one[side] ?? {}),
			definitions,
		)) {
			const flagged = Object.keys(node.properties ?? {}).filter((name) =>
				hasFlag(node.properties?.[name] ?? {}, flag, definitions),
			);
			for (const name of flagged)
				notes.add(
					`${node.id ?? side}.${name}`,
					`${flag} is not enforced. The field is optional, and a service must ${side === 'input' ? 'ignore it in requests' : 'omit it from responses'}`,
				);
			if (node.required) node.required = node.required.filter((name) => !flagged.includes(name));
		}
	}
}

function hasFlag(node: SchemaNode, flag: string, definitions: Definitions): boolean {
	const chain = new Set([node]);
	for (const one of chain) {
		const [only, other] = one.anyOf?.filter(({ type }) => type !== 'null') ?? [];
		if (other === undefined) chain.add(only ?? definitions.get(keyOf(one) ?? '') ?? one);
	}
	return chain.values().some((one) => one[flag]);
}

function isOwnAlternative(node: SchemaNode, definitions: Definitions): boolean {
	const next = (one: SchemaNode) =>
		one.anyOf ?? [definitions.get(keyOf(one) ?? '')].filter((target) => target !== undefined);
	const found = new Set(next(node));
	for (const one of found) for (const inner of next(one)) found.add(inner);
	return found.has(node);
}

function fitsDefault(node: SchemaNode, definitions: Definitions): boolean {
	try {
		// An untrusted pattern may backtrack for years, and the compiler does not check it.
		const json = JSON.stringify(standalone(node, definitions), (key, value) =>
			key === 'pattern' && typeof value === 'string' ? undefined : value,
		);
		return z.fromJSONSchema(JSON.parse(json), { registry: z.registry() }).safeParse(node.default)
			.success;
	} catch {
		return false;
	}
}

/** Whether a value of one alternative may also match another, which would drop its fields. */
function isAmbiguous(union: SchemaNode, definitions: Definitions): boolean {
	const alternatives = alternativesOf(union, definitions);
	if (alternatives.filter(({ type }) => type === 'array').length > 1) return true;
	const objects = alternatives.filter(({ type }) => type === 'object');
	const discriminates = (name: string): boolean => {
		const lists = objects.map(({ properties, required }) =>
			required?.includes(name) ? properties?.[name]?.enum : undefined,
		);
		return !lists.includes(undefined) && new Set(lists.flat()).size === lists.flat().length;
	};
	return objects.length > 1 && !objects[0]?.required?.some(discriminates);
}

function keepUnknownFields(union: SchemaNode, definitions: Definitions): void {
	for (const node of nodesIn([union], definitions)) {
		if (node.type === 'object') node.additionalProperties ??= {};
	}
}

// Changes to the schemas of a document that need all its definitions.
import { z } from 'zod';
import { type ImportedOperation, schemasOf } from '../imported-api.ts';
import type { Notes } from '../notes.ts';
import { keepHiddenFieldsOut } from './hidden-fields.ts';
import {
	alternativesOf,
	type Definitions,
	keyOf,
	keysIn,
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
	const used = keysIn(operations.flatMap(schemasOf), definitions);
	const owners = [
		...used.map((name) => ({ name, roots: [definitions.get(name) ?? {}] })),
		...operations.map((one) => ({ name: one.name, roots: schemasOf(one) })),
	];
	const ambiguous: SchemaNode[] = [];
	for (const { name, roots } of owners) {
		for (const node of nodesIn(roots)) {
			if ('default' in node && !fitsDefault(node, definitions)) {
				notes.add(
					`${JSON.stringify(node.default)} in ${name}`,
					'Left out, because the default does not match its schema',
				);
				delete node.default;
			}
			if (node.anyOf === undefined || !isAmbiguous(node, definitions)) continue;
			ambiguous.push(node);
			if (!node.isExclusive)
				notes.add(
					name,
					'A union without a discriminating field takes the first alternative that matches, and keeps unknown fields',
				);
		}
	}
	for (const node of nodesIn(ambiguous, definitions)) {
		if (node.type === 'object') node.additionalProperties ??= {};
	}
	keepHiddenFieldsOut([...nodesIn(owners.flatMap(({ roots }) => roots))], ambiguous, definitions);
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

import type { ProtobufAnnotations } from 'flotilla/gateway';

/** A JSON Schema of the subset that becomes zod: a reference, a union, an intersection, constants, or one type with its rules. */
export interface SchemaNode extends ProtobufAnnotations {
	[keyword: string]: unknown;
	/** `#/$defs/KEY` */
	$ref?: string;
	/** The name of a definition in the contract. */
	id?: string;
	type?: string;
	enum?: readonly unknown[];
	anyOf?: readonly SchemaNode[];
	allOf?: readonly SchemaNode[];
	properties?: Readonly<Record<string, SchemaNode>>;
	required?: readonly string[];
	additionalProperties?: SchemaNode | false;
	propertyNames?: SchemaNode;
	prefixItems?: readonly SchemaNode[];
	items?: SchemaNode | false;
}

/** By key, which needs no escape in a reference. */
export type Definitions = ReadonlyMap<string, SchemaNode>;

const PREFIX = '#/$defs/';

export function referenceTo(key: string): SchemaNode {
	return { $ref: PREFIX + key };
}

/** The key of the definition to which a schema refers, if it does. */
export function keyOf({ $ref }: SchemaNode): string | undefined {
	return $ref?.slice(PREFIX.length);
}

/** A schema and those within it. It follows references into the given definitions. */
export function nodesIn(
	roots: readonly SchemaNode[],
	definitions?: Definitions,
): ReadonlySet<SchemaNode> {
	const found = new Set(roots);
	for (const node of found) {
		const { anyOf = [], allOf = [], prefixItems = [], properties = {} } = node;
		const single = [
			node.items,
			node.additionalProperties,
			node.propertyNames,
			definitions?.get(keyOf(node) ?? ''),
		];
		for (const inner of [
			...anyOf,
			...allOf,
			...prefixItems,
			...Object.values(properties),
			...single,
		]) {
			if (inner) found.add(inner);
		}
	}
	return found;
}

/** The keys to which `nodesIn` finds references. */
export function keysIn(roots: readonly SchemaNode[], definitions?: Definitions): readonly string[] {
	return [...new Set([...nodesIn(roots, definitions)].flatMap((node) => keyOf(node) ?? []))];
}

/** The schemas that a value may have, without references and unions. */
export function alternativesOf(node: SchemaNode, definitions: Definitions): readonly SchemaNode[] {
	const found = new Set([node]);
	for (const one of found) {
		for (const inner of one.anyOf ?? [definitions.get(keyOf(one) ?? '') ?? one]) found.add(inner);
	}
	return [...found].filter(({ $ref, anyOf }) => $ref === undefined && anyOf === undefined);
}

/** A schema with the definitions that it needs. */
export function standalone(node: SchemaNode, definitions: Definitions): SchemaNode {
	return {
		...node,
		$defs: Object.fromEntries(
			keysIn([node], definitions).map((key) => [key, definitions.get(key)]),
		),
	};
}

/** A union without repetitions, or its only member. */
export function unionOf(nodes: readonly SchemaNode[]): SchemaNode {
	const flat = nodes.flatMap((node) => (Object.keys(node).length === 1 && node.anyOf) || node);
	const anyOf = [...new Map(flat.map((node) => [JSON.stringify(node), node])).values()];
	return anyOf.length === 1 ? (anyOf[0] as SchemaNode) : { anyOf };
}

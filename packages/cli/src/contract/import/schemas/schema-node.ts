import type { ProtobufAnnotations } from 'flotilla/internal';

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
	/** Rules that become `refine`. */
	checks?: readonly Check[];
	/** Rules that become `checks` in a request. */
	requestChecks?: readonly Check[];
	/** Why no contract can check a value of a request as the document says. */
	unchecked?: string;
	/** Whether the document allows only one of `anyOf` to match. `isExclusive` enforces it. */
	isOneOf?: boolean;
	isExclusive?: boolean;
	/** The fields of the other direction, which `properties` lacks. */
	hidden?: readonly string[];
}

/** A rule for which zod has no counterpart. `source/check-source.ts` has a function for each `test`. */
export interface Check {
	/** Its name in the message of an issue. */
	readonly keyword: string;
	readonly test:
		| 'matchCount'
		| 'conditional'
		| 'uniqueItems'
		| 'itemCount'
		| 'fieldCount'
		| 'fieldsMatch'
		| 'equalsOneOf'
		| 'absoluteUri'
		| 'separated'
		| 'jsonText';
	/** The first arguments of that function. */
	readonly data?: readonly unknown[];
	/** Its other arguments. */
	readonly schemas?: readonly SchemaNode[];
	/** Fields of the object that the rule does not see, because they are parameters beside a body. */
	readonly without?: readonly string[];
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
		const { anyOf = [], allOf = [], prefixItems = [], properties = {}, checks = [] } = node;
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
			...checks.flatMap(({ schemas = [] }) => schemas),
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

/** A schema and those that describe the same value: its alternatives, and the targets of references. */
export function chainOf(node: SchemaNode, definitions: Definitions): readonly SchemaNode[] {
	const found = new Set([node]);
	for (const one of found) {
		for (const inner of one.anyOf ?? [definitions.get(keyOf(one) ?? '') ?? one]) found.add(inner);
	}
	return [...found];
}

/** The schemas that a value may have, without references and unions. */
export function alternativesOf(node: SchemaNode, definitions: Definitions): readonly SchemaNode[] {
	return chainOf(node, definitions).filter(
		({ $ref, anyOf }) => $ref === undefined && anyOf === undefined,
	);
}

/** Finds the definitions that schemas need. It reads each one once, so they must not change meanwhile. */
export class References {
	readonly #definitions: Definitions;
	readonly #direct = new Map<string, readonly string[]>();

	constructor(definitions: Definitions) {
		this.#definitions = definitions;
	}

	reachedFrom(node: SchemaNode): ReadonlySet<string> {
		const found = new Set(keysIn([node]));
		for (const key of found) {
			const direct = this.#direct.get(key) ?? keysIn([this.#definitions.get(key) ?? {}]);
			this.#direct.set(key, direct);
			for (const other of direct) found.add(other);
		}
		return found;
	}
}

/** A schema with further rules for requests. */
export function withChecks(node: SchemaNode, checks: readonly Check[]): SchemaNode {
	return checks.length === 0
		? node
		: { ...node, requestChecks: [...(node.requestChecks ?? []), ...checks] };
}

/** The rule that a value matches a schema. */
export function matching(keyword: string, schema: SchemaNode): Check {
	return { keyword, test: 'matchCount', data: [1, 1], schemas: [schema] };
}

/** The rule that a value matches none of some schemas. */
export function excluding(keyword: string, ...schemas: readonly SchemaNode[]): Check {
	return { keyword, test: 'matchCount', data: [0, 0], schemas };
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

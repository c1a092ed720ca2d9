// One schema of a document may serve requests and responses, which allow different things. Each use gets its own form.
import { Inexpressible } from '../notes.ts';
import {
	alternativesOf,
	type Check,
	chainOf,
	keyOf,
	nodesIn,
	References,
	referenceTo,
	type SchemaNode,
} from './schema-node.ts';

export type Use = 'parameter' | 'request' | 'patch' | 'response';

type Flag = 'readOnly' | 'writeOnly';
/** Omit the fields with a flag, omit the defaults, or enforce the rules that responses need not obey. */
type Edit = Flag | 'defaults' | 'rules';

const editsOfUse: Readonly<Record<Use, readonly Edit[]>> = {
	parameter: ['rules'],
	request: ['readOnly', 'rules'],
	patch: ['readOnly', 'rules', 'defaults'],
	response: ['writeOnly'],
};

/** Derives the forms of schemas. A definition that a use does not change stays shared. */
export class Variants {
	readonly #definitions: Map<string, SchemaNode>;
	readonly #references: References;
	readonly #freeKey: (name: string) => string;
	/** The edits that change a definition itself, by its key. */
	readonly #ownEdits = new Map<string, ReadonlySet<Edit>>();
	/** The keys of variants, by the original key and the edits. */
	readonly #keys = new Map<string, string>();
	readonly #pending = new Map<string, () => SchemaNode>();
	/** Why a form would be more open than the document. */
	readonly #problems = new WeakMap<SchemaNode, string>();

	/** @param definitions It adds the variants to these. */
	constructor(definitions: Map<string, SchemaNode>, freeKey: (name: string) => string) {
		this.#definitions = definitions;
		this.#references = new References(definitions);
		this.#freeKey = freeKey;
	}

	/** @throws {Inexpressible} The form would accept or reveal more than the document allows. */
	of(node: SchemaNode, use: Use): SchemaNode {
		const edits = this.#needed(node, editsOfUse[use]);
		if (edits.length === 0) return node;
		const variant = this.#edited(node, edits);
		for (const [key, make] of this.#pending) this.#definitions.set(key, make());
		this.#pending.clear();
		for (const one of nodesIn([variant], this.#definitions)) {
			const problem = this.#problems.get(one);
			if (problem !== undefined) throw new Inexpressible(problem);
		}
		return variant;
	}

	/** Those of the edits that change a schema or one that it refers to. */
	#needed(node: SchemaNode, edits: readonly Edit[]): readonly Edit[] {
		const all = [this.#editsWithin(node)];
		for (const key of this.#references.reachedFrom(node)) {
			const own = this.#ownEdits.get(key) ?? this.#editsWithin(this.#definitions.get(key) ?? {});
			this.#ownEdits.set(key, own);
			all.push(own);
		}
		return edits.filter((edit) => all.some((own) => own.has(edit)));
	}

	#editsWithin(root: SchemaNode): ReadonlySet<Edit> {
		const edits = new Set<Edit>();
		for (const node of nodesIn([root])) {
			if ('default' in node) edits.add('defaults');
			if (node.requestChecks || node.unchecked || this.#isExclusive(node)) edits.add('rules');
			for (const flag of ['readOnly', 'writeOnly'] as const) {
				if (this.#flagged(node, flag).length > 0 || this.#isConditional(node, flag))
					edits.add(flag);
			}
		}
		return edits;
	}

	#edited(node: SchemaNode, edits: readonly Edit[]): SchemaNode {
		const edit = (inner: SchemaNode): SchemaNode => this.#edited(inner, edits);
		const copy = { ...node };
		const key = keyOf(node);
		if (key !== undefined) Object.assign(copy, referenceTo(this.#variantKey(key, edits)));
		for (const list of ['anyOf', 'allOf', 'prefixItems'] as const) {
			if (node[list]) copy[list] = node[list].map(edit);
		}
		for (const single of ['items', 'additionalProperties', 'propertyNames'] as const) {
			if (node[single]) copy[single] = edit(node[single]);
		}
		const flag = edits.find((one) => one === 'readOnly' || one === 'writeOnly');
		const hidden = flag === undefined ? [] : this.#flagged(node, flag);
		if (node.properties) {
			const shown = Object.entries(node.properties).filter(([name]) => !hidden.includes(name));
			copy.properties = Object.fromEntries(shown.map(([name, field]) => [name, edit(field)]));
			copy.required = (node.required ?? []).filter((name) => !hidden.includes(name));
			if (hidden.length > 0) copy.hidden = hidden;
		}
		if (flag !== undefined && this.#isConditional(node, flag))
			this.#problems.set(copy, `a field is ${flag} by a condition, a pattern or a position`);
		if (edits.includes('defaults')) delete copy.default;
		if (edits.includes('rules')) this.#enforce(node, copy);
		return copy;
	}

	#enforce(node: SchemaNode, copy: SchemaNode): void {
		const checks = [...(node.checks ?? []), ...(node.requestChecks ?? [])].map(
			(check): Check => ({
				...check,
				schemas: (check.schemas ?? []).map((one) => this.#edited(one, ['rules'])),
			}),
		);
		if (checks.length > 0) copy.checks = checks;
		if (this.#isExclusive(node)) copy.isExclusive = true;
		if (node.unchecked !== undefined) this.#problems.set(copy, node.unchecked);
		delete copy.requestChecks;
	}

	#variantKey(key: string, wanted: readonly Edit[]): string {
		const edits = this.#needed(referenceTo(key), wanted);
		if (edits.length === 0) return key;
		const identity = `${key} ${edits}`;
		let variant = this.#keys.get(identity);
		if (variant === undefined) {
			const suffix = edits.includes('writeOnly')
				? 'Response'
				: edits.includes('defaults')
					? 'Patch'
					: 'Request';
			const id = this.#freeKey(key + suffix);
			const node = this.#definitions.get(key) ?? {};
			this.#keys.set(identity, id);
			this.#pending.set(id, () => Object.assign(this.#edited(node, edits), node.id && { id }));
			variant = id;
		}
		return variant;
	}

	/** The names of the fields that have a flag, or whose items have. */
	#flagged({ properties = {} }: SchemaNode, flag: Flag): readonly string[] {
		return Object.keys(properties).filter((name) => this.#hasFlag(properties[name] ?? {}, flag));
	}

	#hasFlag(field: SchemaNode, flag: Flag): boolean {
		const found = new Set([field]);
		for (const node of found) {
			for (const one of chainOf(node, this.#definitions)) {
				if (one[flag] === true) return true;
				const values = one.items || (one.properties === undefined && one.additionalProperties);
				if (values) found.add(values);
			}
		}
		return false;
	}

	/** Whether a flag is on something that has no name by which to omit it. */
	#isConditional(node: SchemaNode, flag: Flag): boolean {
		const { requestChecks = [], prefixItems = [], properties, additionalProperties } = node;
		const unnamed = [
			...prefixItems,
			...(properties && additionalProperties ? [additionalProperties] : []),
		];
		if (unnamed.some((one) => this.#hasFlag(one, flag))) return true;
		const conditions = new Set(
			requestChecks.flatMap(({ keyword, schemas = [] }) => (keyword === 'not' ? [] : schemas)),
		);
		for (const condition of conditions) {
			for (const one of nodesIn([condition], this.#definitions)) {
				if (one[flag] === true) return true;
				for (const inner of one.requestChecks?.flatMap(({ schemas = [] }) => schemas) ?? [])
					conditions.add(inner);
			}
		}
		return false;
	}

	/**
	 * Whether a value may match two alternatives of a `oneOf`, and is then wrong. Objects that require nothing of their own
	 * match nearly every value, so such a `oneOf` can only mean `anyOf`.
	 */
	#isExclusive({ isOneOf, anyOf = [] }: SchemaNode): boolean {
		if (!isOneOf) return false;
		const all = anyOf.flatMap((one) => alternativesOf(one, this.#definitions));
		const objects = all.filter(({ type }) => type === 'object');
		const hasOwnField = (object: SchemaNode): boolean =>
			object.required?.some((name) =>
				objects.every((other) => other === object || !other.required?.includes(name)),
			) === true;
		if (objects.length > 1) return objects.every(hasOwnField);
		const types = all.map(({ type, enum: values }) =>
			type === 'integer' ? 'number' : (type ?? typeof values?.[0]),
		);
		return (
			all.some((one) => one.enum === undefined) &&
			(new Set(types).size < types.length || types.includes('undefined'))
		);
	}
}

import {
	type FieldNode,
	type FragmentDefinitionNode,
	type GraphQLAbstractType,
	type GraphQLField,
	type GraphQLLeafType,
	type GraphQLObjectType,
	type GraphQLOutputType,
	type GraphQLResolveInfo,
	type GraphQLSchema,
	isAbstractType,
	isLeafType,
	isListType,
	isNonNullType,
	Kind,
	type NamedTypeNode,
	type SelectionNode,
	type SelectionSetNode,
} from 'graphql';
import { prices } from './prices.ts';

/** Everything that decides which fields a selection has. */
export interface PlanSource {
	readonly schema: GraphQLSchema;
	readonly fragments: ReadonlyMap<string, FragmentDefinitionNode>;
	/** The variables of `@skip` and `@include` that are true. */
	readonly holding: ReadonlySet<string>;
}

/** One field of a response. */
export interface FieldPlan {
	/** Its name in the response. */
	readonly key: string;
	readonly definition: GraphQLField;
	/** Its places in the document. At least one. */
	readonly nodes: readonly FieldNode[];
	/** Whether its resolver calls a service. The schema says so by `extensions.isCall`; such a field may be `null`. */
	readonly isCall: boolean;
	/** The cost of the field without its value. */
	readonly cost: number;
	/** Only `schema`, `parentType`, `fieldName` and `path.key`, which are the same in every request. */
	readonly info: GraphQLResolveInfo;
	readonly value: ValuePlan;
}

/** How a value becomes a part of the response. */
export type ValuePlan = { readonly isRequired: boolean } & (
	| { readonly kind: 'leaf'; readonly type: GraphQLLeafType }
	| { readonly kind: 'list'; readonly item: ValuePlan }
	| { readonly kind: 'object'; readonly selectionOf: (value: unknown) => SelectionPlan }
);

/**
 * The fields that a document selects of one object type, with fragments merged and directives applied (`CollectFields` of
 * the specification). They are planned at their first use, so a part of a document that gets no data costs nothing.
 *
 * @see https://spec.graphql.org/September2025/#sec-Field-Collection
 */
export class SelectionPlan {
	readonly #source: PlanSource;
	readonly #type: GraphQLObjectType;
	readonly #sets: readonly SelectionSetNode[];
	#fields: readonly FieldPlan[] | undefined;

	constructor(source: PlanSource, type: GraphQLObjectType, sets: readonly SelectionSetNode[]) {
		this.#source = source;
		this.#type = type;
		this.#sets = sets;
	}

	get fields(): readonly FieldPlan[] {
		this.#fields ??= [...this.#collect()].map(([key, nodes]) => this.#plan(key, nodes));
		return this.#fields;
	}

	#collect(): ReadonlyMap<string, readonly FieldNode[]> {
		const byKey = new Map<string, FieldNode[]>();
		const spread = new Set<string>();
		const add = ({ selections }: SelectionSetNode): void => {
			for (const selection of selections) {
				if (!isIncluded(selection, this.#source.holding)) continue;
				if (selection.kind === Kind.FIELD) {
					const { value: key } = selection.alias ?? selection.name;
					if (!byKey.has(key)) byKey.set(key, []);
					byKey.get(key)?.push(selection);
				} else if (selection.kind === Kind.INLINE_FRAGMENT) {
					if (this.#matches(selection.typeCondition)) add(selection.selectionSet);
				} else if (!spread.has(selection.name.value)) {
					spread.add(selection.name.value);
					const fragment = this.#source.fragments.get(selection.name.value);
					if (fragment && this.#matches(fragment.typeCondition)) add(fragment.selectionSet);
				}
			}
		};
		for (const set of this.#sets) add(set);
		return byKey;
	}

	#matches(condition: NamedTypeNode | undefined): boolean {
		if (condition === undefined) return true;
		const { schema } = this.#source;
		const type = schema.getType(condition.name.value);
		return type === this.#type || (isAbstractType(type) && schema.isSubType(type, this.#type));
	}

	#plan(key: string, nodes: readonly FieldNode[]): FieldPlan {
		const { schema } = this.#source;
		const fieldName = (nodes[0] as FieldNode).name.value;
		// The validation has found the field.
		const definition = schema.getField(this.#type, fieldName) as GraphQLField;
		const sets = nodes.flatMap(({ selectionSet }) => selectionSet ?? []);
		return {
			key,
			definition,
			nodes,
			isCall: definition.extensions.isCall === true,
			cost: prices.value + key.length * prices.character,
			info: { schema, parentType: this.#type, fieldName, path: { key } } as GraphQLResolveInfo,
			value: valuePlan(this.#source, definition.type, sets),
		};
	}
}

function isIncluded({ directives = [] }: SelectionNode, holding: ReadonlySet<string>): boolean {
	return directives.every(({ name: { value: name }, arguments: [condition] = [] }) => {
		if (name !== 'skip' && name !== 'include') return true;
		const value = condition?.value;
		const holds =
			value?.kind === Kind.VARIABLE
				? holding.has(value.name.value)
				: value?.kind === Kind.BOOLEAN && value.value;
		return holds === (name === 'include');
	});
}

function valuePlan(
	source: PlanSource,
	declared: GraphQLOutputType,
	sets: readonly SelectionSetNode[],
): ValuePlan {
	const isRequired = isNonNullType(declared);
	const type = isNonNullType(declared) ? declared.ofType : declared;
	if (isLeafType(type)) return { kind: 'leaf', isRequired, type };
	if (isListType(type)) {
		return { kind: 'list', isRequired, item: valuePlan(source, type.ofType, sets) };
	}
	if (isAbstractType(type)) {
		return { kind: 'object', isRequired, selectionOf: selectionsByType(source, type, sets) };
	}
	const selection = new SelectionPlan(source, type, sets);
	return { kind: 'object', isRequired, selectionOf: () => selection };
}

/** Finds the plan for the member of a union that a value is. Its `resolveType` gets only the value. */
function selectionsByType(
	source: PlanSource,
	union: GraphQLAbstractType,
	sets: readonly SelectionSetNode[],
): (value: unknown) => SelectionPlan {
	const byName = new Map<unknown, SelectionPlan>();
	return (value) => {
		const name = union.resolveType?.(value, undefined, undefined as never, union);
		let selection = byName.get(name);
		if (selection === undefined) {
			const type = source.schema.getPossibleTypes(union).find((one) => one.name === name);
			if (type === undefined) throw new TypeError(`A value is no member of ${union.name}.`);
			selection = new SelectionPlan(source, type, sets);
			byName.set(name, selection);
		}
		return selection;
	};
}

import {
	type DocumentNode,
	GraphQLError,
	type GraphQLSchema,
	getVariableValues,
	Kind,
	type OperationDefinitionNode,
	type OperationTypeNode,
	type VariableValues,
	visit,
} from 'graphql';
import { fixedLimits } from '../limits.ts';
import { type PlanSource, SelectionPlan } from './selection-plan.ts';

/** Plans that an operation keeps, one for each combination of its conditions. Further ones are made for each request. */
const VARIANTS_KEPT = 8;

/** An operation with the variables of one request. */
export interface BoundOperation {
	readonly type: OperationTypeNode;
	readonly root: SelectionPlan;
	readonly variables: VariableValues;
	readonly errors?: undefined;
}

/** An operation of a valid document, with its plans. */
export class OperationPlan {
	readonly name: string | undefined;
	readonly type: OperationTypeNode;
	readonly #schema: GraphQLSchema;
	readonly #definition: OperationDefinitionNode;
	readonly #fragments: PlanSource['fragments'];
	/** The variables that `@skip` and `@include` read. */
	readonly #conditions: readonly string[];
	readonly #variants = new Map<string, SelectionPlan>();

	constructor(schema: GraphQLSchema, document: DocumentNode, definition: OperationDefinitionNode) {
		this.name = definition.name?.value;
		this.type = definition.operation;
		this.#schema = schema;
		this.#definition = definition;
		const shared = sharedPartsOf(document);
		this.#fragments = shared.fragments;
		this.#conditions = (definition.variableDefinitions ?? [])
			.map(({ variable }) => variable.name.value)
			.filter((name) => shared.conditions.has(name));
	}

	/** The most plans that it keeps. */
	get variantsMax(): number {
		return Math.min(2 ** this.#conditions.length, VARIANTS_KEPT);
	}

	/** Checks the variables of a request, and finds the plan for them. */
	bind(
		given: Readonly<Record<string, unknown>> = {},
		{ hideSuggestions }: { readonly hideSuggestions: boolean } = { hideSuggestions: false },
	): BoundOperation | { readonly errors: readonly GraphQLError[] } {
		const { variableDefinitions = [], selectionSet } = this.#definition;
		const options = { maxErrors: fixedLimits.graphqlVariableErrors, hideSuggestions };
		const coerced = getVariableValues(this.#schema, variableDefinitions, given, options);
		if (coerced.errors !== undefined) return { errors: coerced.errors };
		const variables = coerced.variableValues;
		let variant = '';
		for (const name of this.#conditions) {
			const value = variables.coerced[name];
			// A variable with a default passes the validation, and can still be set to null.
			if (value === null) return this.#rejected(`The condition "$${name}" must not be null.`);
			variant += value === true ? '1' : '0';
		}
		let root = this.#variants.get(variant);
		if (root === undefined) {
			const type = this.#schema.getRootType(this.type);
			if (!type) return this.#rejected(`The schema has no ${this.type}.`);
			const holding = new Set(this.#conditions.filter((name) => variables.coerced[name] === true));
			const source = { schema: this.#schema, fragments: this.#fragments, holding };
			root = new SelectionPlan(source, type, [selectionSet]);
			if (this.#variants.size < VARIANTS_KEPT) this.#variants.set(variant, root);
		}
		return { type: this.type, root, variables };
	}

	#rejected(message: string): { readonly errors: readonly GraphQLError[] } {
		return { errors: [new GraphQLError(message, { nodes: this.#definition })] };
	}
}

interface SharedParts extends Pick<PlanSource, 'fragments'> {
	readonly conditions: ReadonlySet<string>;
}

/** A document may have hundreds of operations, and is searched once. */
const knownParts = new WeakMap<DocumentNode, SharedParts>();

function sharedPartsOf(document: DocumentNode): SharedParts {
	const known = knownParts.get(document);
	if (known !== undefined) return known;
	const fragments = document.definitions.filter((one) => one.kind === Kind.FRAGMENT_DEFINITION);
	const conditions = new Set<string>();
	visit(document, {
		Directive: ({ arguments: given = [] }) => {
			for (const { value } of given) {
				if (value.kind === Kind.VARIABLE) conditions.add(value.name.value);
			}
		},
	});
	const parts = { fragments: new Map(fragments.map((one) => [one.name.value, one])), conditions };
	knownParts.set(document, parts);
	return parts;
}

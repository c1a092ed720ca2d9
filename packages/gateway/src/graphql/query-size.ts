import { FlotillaError } from 'flotilla';
import {
	type DocumentNode,
	type FragmentDefinitionNode,
	Kind,
	Lexer,
	type OperationDefinitionNode,
	type SelectionNode,
	type SelectionSetNode,
	Source,
	TokenKind,
	visit,
} from 'graphql';
import { fixedLimits } from '../limits.ts';

/** The size of a selection, with all its fragments. */
interface Size {
	/** The fields of its first level. */
	readonly fields: number;
	/** Fields with another name, and those that are selected again. */
	readonly aliases: number;
	readonly levels: number;
	/** The fields and fragments of all levels. */
	readonly selections: number;
}

const nothing: Size = { fields: 0, aliases: 0, levels: 0, selections: 0 };

/**
 * Rejects a document that takes long to parse, or nests so deeply that the parser would run out of stack.
 *
 * @throws {FlotillaError} `FLOTILLA_QUERY_TOO_LARGE`
 * @throws {GraphQLError} The text has a character that no document may have.
 */
export function rejectLong(text: string): void {
	check('characters', text.length, fixedLimits.graphqlLength);
	const lexer = new Lexer(new Source(text));
	let depth = 0;
	for (let tokens = 1; lexer.advance().kind !== TokenKind.EOF; tokens++) {
		check('tokens', tokens, fixedLimits.graphqlTokens);
		// Each error searches all lines for its location.
		check('lines', lexer.token.line, fixedLimits.graphqlTokens);
		depth += nesting.get(lexer.token.kind) ?? 0;
		check('levels of brackets', depth, fixedLimits.graphqlBrackets);
	}
}

const nesting: ReadonlyMap<TokenKind, number> = new Map([
	[TokenKind.BRACE_L, 1],
	[TokenKind.BRACKET_L, 1],
	[TokenKind.PAREN_L, 1],
	[TokenKind.BRACE_R, -1],
	[TokenKind.BRACKET_R, -1],
	[TokenKind.PAREN_R, -1],
]);

/**
 * Rejects a document that asks for more than its limits allow. Call it before the validation, whose time grows with the
 * square of the number of fields.
 *
 * @throws {FlotillaError} `FLOTILLA_QUERY_TOO_LARGE`
 */
export function rejectLarge({ definitions }: DocumentNode): void {
	const fragments = definitions.filter((one) => one.kind === Kind.FRAGMENT_DEFINITION);
	const sizes = new Sizes(fragments);
	let selections = 0;
	for (const definition of definitions) {
		if (!('selectionSet' in definition) || definition.selectionSet === undefined) continue;
		const size = sizes.of(definition.selectionSet);
		selections += size.selections;
		check('fields', selections, fixedLimits.graphqlFields);
		// A fragment counts where it is used.
		if (definition.kind !== Kind.OPERATION_DEFINITION) continue;
		check('fields at its root', size.fields, fixedLimits.graphqlRootFields);
		check('aliases or repeated fields', size.aliases, fixedLimits.graphqlAliases);
		check('levels', size.levels, fixedLimits.graphqlLevels);
	}
}

/**
 * Rejects an operation that expands a small request into a large input by using a variable many times.
 *
 * @throws {FlotillaError} `FLOTILLA_QUERY_TOO_LARGE`
 */
export function rejectCopies(
	document: DocumentNode,
	operation: OperationDefinitionNode,
	variables: Readonly<Record<string, unknown>> = {},
): void {
	let length = 0;
	for (const { variable, defaultValue } of operation.variableDefinitions ?? []) {
		const { value: name } = variable.name;
		const copies = (usesIn(document, operation).get(name) ?? 0) - 1;
		if (copies <= 0) continue;
		const { start = 0, end = 0 } = defaultValue?.loc ?? {};
		length += copies * (JSON.stringify(variables[name])?.length ?? end - start);
	}
	check('characters in copies of its variables', length, fixedLimits.graphqlCopiedLength);
}

const knownUses = new WeakMap<OperationDefinitionNode, ReadonlyMap<string, number>>();

/** How often an operation and the fragments of its document use each variable. */
function usesIn(document: DocumentNode, operation: OperationDefinitionNode) {
	const known = knownUses.get(operation);
	if (known !== undefined) return known;
	const uses = new Map<string, number>();
	visit(document, {
		OperationDefinition: (one) => (one === operation ? undefined : false),
		VariableDefinition: () => false,
		Variable: ({ name: { value } }) => void uses.set(value, (uses.get(value) ?? 0) + 1),
	});
	knownUses.set(operation, uses);
	return uses;
}

class Sizes {
	readonly #fragments: ReadonlyMap<string, FragmentDefinitionNode>;
	readonly #known = new Map<string, Size>();

	constructor(fragments: readonly FragmentDefinitionNode[]) {
		this.#fragments = new Map(fragments.map((one) => [one.name.value, one]));
	}

	of({ selections }: SelectionSetNode): Size {
		const names = new Set<string>();
		let sum = nothing;
		for (const selection of selections) sum = together(sum, this.#ofSelection(selection, names));
		return sum;
	}

	#ofSelection(selection: SelectionNode, names: Set<string>): Size {
		if (selection.kind === Kind.FRAGMENT_SPREAD) return this.#ofFragment(selection.name.value);
		const inner = selection.selectionSet === undefined ? nothing : this.of(selection.selectionSet);
		if (selection.kind === Kind.INLINE_FRAGMENT) {
			return { ...inner, selections: inner.selections + 1 };
		}
		const { value: name } = selection.name;
		const isAgain = selection.alias !== undefined || names.has(name);
		names.add(name);
		return {
			fields: 1,
			aliases: inner.aliases + (isAgain ? 1 : 0),
			// Tools ask for the schema with many levels; the validation limits those in its own way.
			levels: name === '__schema' || name === '__type' ? 1 : inner.levels + 1,
			selections: inner.selections + 1,
		};
	}

	#ofFragment(name: string): Size {
		const known = this.#known.get(name);
		if (known !== undefined) return known;
		// A fragment that contains itself counts once; the validation rejects it.
		this.#known.set(name, nothing);
		const fragment = this.#fragments.get(name);
		const inner = fragment === undefined ? nothing : this.of(fragment.selectionSet);
		const size = { ...inner, selections: inner.selections + 1 };
		this.#known.set(name, size);
		return size;
	}
}

function together(one: Size, other: Size): Size {
	return {
		fields: one.fields + other.fields,
		aliases: one.aliases + other.aliases,
		levels: Math.max(one.levels, other.levels),
		selections: one.selections + other.selections,
	};
}

function check(what: string, count: number, max: number): void {
	if (count <= max) return;
	throw new FlotillaError(
		'FLOTILLA_QUERY_TOO_LARGE',
		`The GraphQL document has ${count} ${what}; the limit is ${max}.`,
	);
}

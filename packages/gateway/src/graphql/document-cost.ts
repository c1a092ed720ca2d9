import { FlotillaError } from 'flotilla';
import {
	type DocumentNode,
	type FragmentDefinitionNode,
	type FragmentSpreadNode,
	GraphQLError,
	Kind,
	Lexer,
	type SelectionSetNode,
	Source,
	TokenKind,
} from 'graphql';
import { fixedLimits } from '../limits.ts';
import { prices } from './prices.ts';

/**
 * Counts the tokens of a document. Rejects one that takes long to parse, or nests so deeply that the parser would run out
 * of stack.
 *
 * @throws {FlotillaError} `FLOTILLA_QUERY_TOO_LARGE`
 * @throws {GraphQLError} The text has a character that no document may have.
 */
export function countTokens(text: string): number {
	check('characters', text.length, fixedLimits.graphqlLength);
	const lexer = new Lexer(new Source(text));
	let depth = 0;
	let tokens = 0;
	while (lexer.advance().kind !== TokenKind.EOF) {
		check('tokens', ++tokens, fixedLimits.graphqlTokens);
		// Each error searches all lines for its location.
		check('lines', lexer.token.line, fixedLimits.graphqlTokens);
		depth += nesting.get(lexer.token.kind) ?? 0;
		check('levels of brackets', depth, fixedLimits.graphqlBrackets);
	}
	return tokens;
}

const nesting: ReadonlyMap<TokenKind, number> = new Map([
	[TokenKind.BRACE_L, 1],
	[TokenKind.BRACKET_L, 1],
	[TokenKind.PAREN_L, 1],
	[TokenKind.BRACE_R, -1],
	[TokenKind.BRACKET_R, -1],
	[TokenKind.PAREN_R, -1],
]);

/** The parts of a document that make it expensive to validate and to plan. */
export interface DocumentSize {
	/** Fields and fragments, those of a fragment each time that it is used. */
	readonly selections: number;
	/** Fields whose name in the response is taken already. */
	readonly repeats: number;
	/** Operations, inline fragments and uses of fragments. */
	readonly branches: number;
}

/** The cost of validating and planning a document. The validation compares each repeat and branch with all the rest. */
export function validationCost(tokens: number, size: DocumentSize): number {
	const comparisons = size.repeats * prices.repeatPerToken + size.branches * prices.branchPerToken;
	return size.selections * prices.selection + tokens * comparisons;
}

/**
 * Measures a document in linear time, before its validation.
 *
 * @throws {GraphQLError} A fragment contains itself, which can take the validation exponential time.
 */
export function sizeOf({ definitions }: DocumentNode): DocumentSize {
	const survey = new Survey(definitions.filter((one) => one.kind === Kind.FRAGMENT_DEFINITION));
	let selections = 0;
	for (const definition of definitions) {
		if (definition.kind === Kind.FRAGMENT_DEFINITION) selections += survey.fragment(definition);
		if (definition.kind !== Kind.OPERATION_DEFINITION) continue;
		survey.branches++;
		selections += survey.selections(definition.selectionSet, new Set());
	}
	return { selections, repeats: survey.repeats, branches: survey.branches };
}

/** Visits each selection once. Its methods return the number of selections with all fragments expanded. */
class Survey {
	repeats = 0;
	branches = 0;
	readonly #fragments: ReadonlyMap<string, FragmentDefinitionNode>;
	readonly #known = new Map<FragmentDefinitionNode, number | 'open'>();

	constructor(fragments: readonly FragmentDefinitionNode[]) {
		this.#fragments = new Map(fragments.map((one) => [one.name.value, one]));
	}

	/** @param names The names in the response that the enclosing selection has taken. */
	selections({ selections }: SelectionSetNode, names: Set<string>): number {
		let count = selections.length;
		for (const selection of selections) {
			if (selection.kind === Kind.FIELD) {
				const { value: name } = selection.alias ?? selection.name;
				if (names.has(name)) this.repeats++;
				names.add(name);
				if (selection.selectionSet) count += this.selections(selection.selectionSet, new Set());
				continue;
			}
			this.branches++;
			count +=
				selection.kind === Kind.INLINE_FRAGMENT
					? this.selections(selection.selectionSet, names)
					: this.#spread(selection);
		}
		return count;
	}

	fragment(fragment: FragmentDefinitionNode): number {
		const known = this.#known.get(fragment);
		if (known === 'open') {
			const message = `Cannot spread fragment "${fragment.name.value}" within itself.`;
			throw new GraphQLError(message, { nodes: fragment });
		}
		if (known !== undefined) return known;
		this.#known.set(fragment, 'open');
		const count = this.selections(fragment.selectionSet, new Set());
		this.#known.set(fragment, count);
		return count;
	}

	#spread({ name }: FragmentSpreadNode): number {
		const fragment = this.#fragments.get(name.value);
		return fragment === undefined ? 0 : this.fragment(fragment);
	}
}

function check(what: string, count: number, max: number): void {
	if (count <= max) return;
	throw new FlotillaError(
		'FLOTILLA_QUERY_TOO_LARGE',
		`The GraphQL document has ${count} ${what}; the limit is ${max}.`,
	);
}

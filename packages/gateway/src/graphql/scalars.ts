import { isRoundedInteger, roundingProblem } from 'flotilla/internal';
import { type DocumentNode, GraphQLError, GraphQLScalarType, TokenKind } from 'graphql';

/** Whole numbers that JSON carries exactly. The `Int` of GraphQL ends at 32 bits. */
export const SafeInt: GraphQLScalarType = new GraphQLScalarType({
	name: 'SafeInt',
	description: 'A whole number from -(2^53 - 1) to 2^53 - 1.',
	coerceInputValue: safeInteger,
	coerceOutputValue: safeInteger,
});

/** Values that GraphQL has no type for, such as records with any keys. The contract validates them. */
export const Json: GraphQLScalarType = new GraphQLScalarType({
	name: 'JSON',
	description: 'Any JSON value. The contract of the operation says which ones it takes.',
});

/** @throws {GraphQLError} `Float` or `JSON` would round an integer of the document. */
export function rejectRoundedLiterals({ loc }: DocumentNode): void {
	for (let token = loc?.startToken ?? null; token !== null; token = token.next) {
		const { kind, value, start } = token;
		if ((kind === TokenKind.INT || kind === TokenKind.FLOAT) && isRoundedInteger(value))
			throw new GraphQLError(`${roundingProblem(value)}.`, {
				source: loc?.source,
				positions: [start],
			});
	}
}

function safeInteger(value: unknown): number {
	if (Number.isSafeInteger(value)) return value as number;
	throw new GraphQLError(`SafeInt cannot represent ${JSON.stringify(value)}.`);
}

// The schema and the resolver of all peers, with the Zod schemas of ../../gateway both ways.
import { Quote, QuoteInput, Quotes } from '../../gateway/quotes.ts';

export const typeDefs = `
	type Quote { sku: String! quantity: Int! currency: String! unitMinor: Int! totalMinor: Int! }
	type Query { quote(sku: String!, quantity: Int!, currency: String!): Quote }
`;

export const quotes = new Quotes();

/** @param {unknown} input */
export function quote(input) {
	return Quote.parse(quotes.quote(QuoteInput.parse(input)));
}

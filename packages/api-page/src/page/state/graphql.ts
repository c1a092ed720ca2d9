import { type Signal, signal } from '@preact/signals';
import {
	type GraphqlField,
	type GraphqlRoot,
	readGraphqlSchema,
	schemaQuery,
} from '../../document/graphql.ts';
import type { PreparedRequest } from '../request/request.ts';
import { Sender } from './sender.ts';

/** The fields of the schema; empty until it is read. */
export const graphqlRoots: Signal<readonly GraphqlRoot[]> = signal([]);

/** The form for GraphQL. Kept while the page is open. */
export const graphqlDocument: Signal<string> = signal('');
export const graphqlVariables: Signal<string> = signal('');
export const graphqlSender: Sender = new Sender();

export async function loadGraphqlSchema(path: string): Promise<void> {
	const { method, headers, body = '' } = graphqlRequest(path, schemaQuery, '');
	const response = await fetch(path, { method, headers, body });
	const result = await response.json();
	// Introspection may be switched off.
	if (!result.data) throw new Error(result.errors?.[0]?.message ?? `status ${response.status}`);
	graphqlRoots.value = readGraphqlSchema(result);
	const [first] = graphqlRoots.value.flatMap(({ fields }) => fields);
	if (first !== undefined && graphqlDocument.value === '') fillIn(first);
}

/** Puts a document for a field into the form. */
export function fillIn({ document, variables }: GraphqlField): void {
	graphqlDocument.value = document;
	graphqlVariables.value = variables;
}

/** @throws {SyntaxError} The variables are no JSON. */
export function graphqlRequest(path: string, query: string, variables: string): PreparedRequest {
	return {
		method: 'POST',
		path,
		headers: {
			'content-type': 'application/json',
			accept: 'application/graphql-response+json, text/event-stream',
		},
		body: JSON.stringify({
			query,
			...(variables.trim() !== '' && { variables: JSON.parse(variables) }),
		}),
	};
}

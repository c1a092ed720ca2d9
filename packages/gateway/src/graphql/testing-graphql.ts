import type { TestGateway } from '../testing-gateway.ts';

/** A response of GraphQL. */
export interface GraphqlResponse {
	readonly data?: Readonly<Record<string, never>> | null;
	readonly errors?: readonly {
		readonly message: string;
		readonly path?: readonly (string | number)[];
		readonly extensions: {
			readonly code: string;
			readonly effect: string;
			readonly data?: unknown;
			readonly errors?: unknown;
			readonly retryAfterMs?: number;
		};
	}[];
}

/** Sends a document. */
export async function ask(
	gateway: Pick<TestGateway, 'fetch'>,
	query: string,
	{ variables, ...headers }: Readonly<Record<string, unknown>> = {},
): Promise<GraphqlResponse> {
	const response = await post(gateway, { query, variables }, headers as Record<string, string>);
	return (await response.json()) as GraphqlResponse;
}

export function post(
	gateway: Pick<TestGateway, 'fetch'>,
	body: unknown,
	headers: Readonly<Record<string, string>> = {},
): Promise<Response> {
	return gateway.fetch('/graphql', {
		method: 'POST',
		headers: { 'content-type': 'application/json', ...headers },
		body: JSON.stringify(body),
	});
}

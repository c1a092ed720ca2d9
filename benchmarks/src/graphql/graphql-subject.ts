import { openServer } from '../gateway/gateway-subject.ts';
import { isQuoteOf, quantityOf } from '../gateway/quotes.ts';
import type { Subject } from '../harness/subject.ts';
import type { HttpResponse } from '../load/http-connection.ts';

export interface GraphqlSubjectOptions {
	/** The URL of the server's module. */
	readonly server: string;
	/** The name of the field. */
	readonly field: string;
}

const headers = { accept: 'application/graphql-response+json' };

/** Starts a server in its own process. This process sends the documents. */
export async function graphqlSubject(
	options: GraphqlSubjectOptions,
): Promise<Subject<HttpResponse>> {
	const { server, client, close } = await openServer(options.server, 'graphql');
	const query = `query Quote($sku: String!, $quantity: Int!, $currency: String!) {
		quote: ${options.field}(sku: $sku, quantity: $quantity, currency: $currency) {
			sku quantity unitMinor totalMinor
		}
	}`;
	const ask = (variables: object): Promise<HttpResponse> =>
		client.ask({ method: 'POST', path: '/graphql', headers, body: { query, variables } });
	const operate = (n: number): Promise<HttpResponse> =>
		ask({ sku: `SKU-${n}`, quantity: quantityOf(n), currency: 'EUR' });
	return {
		operate,
		isRight: (n, { status, body }) => status === 200 && isQuoteOf(n, JSON.parse(body).data.quote),
		handlerRuns: () => server.handlerRuns(),
		processes: () => ({ roots: [server.id] }),
		prove: async () => {
			await operate(1);
			await server.prove();
			const quote = { sku: 'SKU-1', quantity: 1, currency: 'EUR' };
			for (const wrong of [
				{ quantity: 'some' },
				{ quantity: 1_001 },
				{ sku: 'tea' },
				{ currency: 'GBP' },
			]) {
				const { body } = await ask({ ...quote, ...wrong });
				if ('errors' in JSON.parse(body)) continue;
				throw new Error(`${JSON.stringify(wrong)} was not rejected: ${body}`);
			}
		},
		close,
	};
}

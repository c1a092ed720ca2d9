// The query of ../../gateway on grpc-js, and the client that calls every server of the benchmark grpc.
import assert from 'node:assert/strict';
import { promisify } from 'node:util';
import { credentials, status } from '@grpc/grpc-js';
import { Quote, QuoteInput, Quotes, unitPrice } from '../../gateway/quotes.ts';
import { forkServer } from '../../load/server-child.ts';
import { listen, loadProto } from './server.mjs';

const QuoteService = loadProto('quotes').quotes.v1.Quotes;

/** @type {import('../../load/measured-server.ts').ServerModule['serve']} */
export async function serve() {
	const quotes = new Quotes();
	const port = await listen(QuoteService, {
		quote({ request }, response) {
			const { data, error } = QuoteInput.safeParse(request);
			if (error) response({ code: status.INVALID_ARGUMENT, details: error.message });
			else response(null, Quote.parse(quotes.quote(data)));
		},
	});
	return { port, handlerRuns: () => quotes.runs };
}

/**
 * Starts the server of a module in its own process. This process calls it.
 *
 * @returns {Promise<import('../../harness/subject.ts').Subject>}
 */
export async function grpcSubject(module, warmUpCalls) {
	const server = await forkServer(module, 'grpc');
	const client = new QuoteService(`127.0.0.1:${server.port}`, credentials.createInsecure());
	const ask = promisify(client.quote.bind(client));
	const inputOf = (n) => ({ sku: `SKU-${n}`, quantity: 1 + (n % 97), currency: 'EUR' });
	// The client is slow: a warm-up by time would end while the server still compiles.
	for (let n = 0; n < warmUpCalls; n += 50) {
		await Promise.all(Array.from({ length: 50 }, () => ask(inputOf(n))));
	}
	return {
		operate: (n) => ask(inputOf(n)),
		isRight: (n, { sku, totalMinor }) =>
			sku === `SKU-${n}` && totalMinor === inputOf(n).quantity * unitPrice(sku),
		handlerRuns: () => server.handlerRuns(),
		processes: () => ({ roots: [server.id] }),
		async prove() {
			for (const wrong of [{ quantity: 1_001 }, { sku: 'tea' }, { currency: 'GBP' }]) {
				await assert.rejects(ask({ ...inputOf(1), ...wrong }), { code: status.INVALID_ARGUMENT });
			}
			await server.prove();
		},
		close() {
			client.close();
			server.stop();
		},
	};
}

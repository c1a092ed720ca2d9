import assert from 'node:assert/strict';
import { join } from 'node:path';
import { openStore } from '@flotilla/opentelemetry/collector';
import { serve as serveApp } from '@flotilla/server';
import { app, contract, service } from 'flotilla';
import { countedCalls } from '../load/counted-calls.ts';
import type { MeasuredServer } from '../load/measured-server.ts';
import { processDirectory } from '../load/scratch.ts';
import { Basket, BasketInput, Quote, QuoteInput, Quotes } from './quotes.ts';

export const QuoteService = contract('quotes', {
	version: 1,
	queries: {
		quote: { input: QuoteInput, output: Quote, http: 'GET /quotes/{sku}', auth: 'public' },
	},
	commands: {
		basket: {
			input: BasketInput,
			output: Basket,
			idempotent: true,
			http: 'POST /quotes',
			auth: 'public',
		},
	},
});

/** The gateway and the service in one process, with default settings. The options `graphql` and `grpc` serve that protocol too; `kept` keeps the telemetry. */
export async function serve(option: string): Promise<MeasuredServer> {
	const quotes = new Quotes();
	const quoting = service(QuoteService, () => ({
		queries: { quote: (input) => quotes.quote(input) },
		commands: { basket: (input) => quotes.basket(input) },
	}));
	const server = await serveApp({
		app: app('gateway', [quoting]),
		// gRPC needs the lock there, which `flotilla contract lock` writes for this module.
		projectDir: join(import.meta.dirname, '../..'),
		dataDir: processDirectory(),
		logLevel: 'error',
		port: 0,
		graphql: option === 'graphql',
		grpc: option === 'grpc',
		telemetry: option === 'kept' ? 'local' : 'off',
	});
	const { fleet, gateway, dataDir } = server;
	assert.ok(gateway);
	return {
		port: gateway.address.port,
		handlerRuns: () => quotes.runs,
		prove: async () => {
			const counted = countedCalls(
				fleet,
				'http_server_request_duration_seconds_count{',
				'http_response_status_code="200"',
			);
			assert.equal(counted, quotes.runs, 'metrics count every request');
			const listed = fleet.telemetry.spans.list();
			const served = listed.filter(({ kind, outcome }) => kind === 'server' && outcome === 'ok');
			const called = listed.filter(({ name }) => name.startsWith('quotes@1/'));
			assert.ok(served.length > 0 && called.length > 0, 'spans of the gateway and of the call');
			if (option !== 'kept') return;
			await server.close();
			await using store = await openStore({ directory: join(dataDir, 'telemetry') });
			const { rows } = await store.operations({ operation: 'quotes@1/quote' });
			assert.ok((rows[0]?.calls ?? 0) >= quotes.runs, 'the store counts every call');
		},
	};
}

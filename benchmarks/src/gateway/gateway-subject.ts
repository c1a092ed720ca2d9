import type { Subject } from '../harness/subject.ts';
import { HttpClient } from '../load/http-client.ts';
import type { HttpResponse } from '../load/http-connection.ts';
import type { ReverseProxy } from '../load/reverse-proxy.ts';
import { forkServer } from '../load/server-child.ts';
import { startNginx } from './nginx.ts';
import { type Basket, isQuoteOf, quantityOf, unitPrice } from './quotes.ts';

export interface GatewaySubjectOptions {
	/** The URL of the server's module. */
	readonly server: string;
	/** The argument of its `serve`. */
	readonly option?: string;
	readonly method: 'GET' | 'POST';
	/** Whether nginx runs in front of it. */
	readonly behindNginx?: true;
	/** Whether responses must have a request id. */
	readonly namesRequests?: true;
}

/** Starts a server in its own process. This process sends the requests. */
export async function gatewaySubject(
	options: GatewaySubjectOptions,
): Promise<Subject<HttpResponse>> {
	const { server, proxy, client, close } = await openServer(
		options.server,
		options.option,
		options.behindNginx && startNginx,
	);
	const { operate, isRight } = options.method === 'GET' ? getting(client) : posting(client);
	return {
		operate,
		isRight,
		handlerRuns: () => server.handlerRuns(),
		processes: () => ({
			roots: [server.id, ...(proxy === undefined ? [] : [proxy.id])],
		}),
		prove: async () => {
			await proveRejections(client);
			const response = await operate(1);
			if (options.namesRequests && !response.head.includes('\r\nx-request-id: ')) {
				throw new Error('a response has no request id');
			}
			await server.prove();
		},
		close,
	};
}

/** Starts a server, a proxy in front of it if one is given, and a client of the foremost. */
export async function openServer(
	module: string,
	option?: string,
	startProxy?: (port: number) => Promise<ReverseProxy>,
) {
	using opened = new DisposableStack();
	const server = opened.adopt(await forkServer(module, option), (one) => one.stop());
	const proxy = opened.adopt(await startProxy?.(server.port), (one) => one?.stop());
	const client = opened.adopt(new HttpClient((proxy ?? server).port), (one) => one.close());
	const running = opened.move();
	return { server, proxy, client, close: () => running.dispose() };
}

type Asking = Pick<Subject<HttpResponse>, 'operate' | 'isRight'>;

export function getting(client: HttpClient): Asking {
	return {
		operate: (n) =>
			client.ask({
				method: 'GET',
				path: `/v1/quotes/SKU-${n}?quantity=${quantityOf(n)}&currency=EUR`,
			}),
		isRight: (n, { status, body }) => status === 200 && isQuoteOf(n, JSON.parse(body)),
	};
}

export function posting(client: HttpClient): Asking {
	const linesOf = (n: number): Basket['lines'] =>
		[n, n + 1, n + 2].map((number) => {
			const sku = `SKU-${number}`;
			return { sku, quantity: quantityOf(number), unitMinor: unitPrice(sku) };
		});
	return {
		operate: (n) => {
			const lines = linesOf(n).map(({ sku, quantity }) => ({ sku, quantity }));
			const body = { customer: `customer-${n}`, lines, currency: 'EUR' };
			return client.ask({ method: 'POST', path: '/v1/quotes', body });
		},
		isRight: (n, { status, body }) => {
			if (status !== 200) return false;
			const { customer, totalMinor } = JSON.parse(body) as Basket;
			const wanted = linesOf(n).reduce((sum, line) => sum + line.quantity * line.unitMinor, 0);
			return customer === `customer-${n}` && totalMinor === wanted;
		},
	};
}

/** Sends invalid inputs, which every server must reject with a client error. */
async function proveRejections(client: HttpClient): Promise<void> {
	const line = { sku: 'SKU-1', quantity: 1 };
	const wrong = [
		{ method: 'GET', path: '/v1/quotes/SKU-1?quantity=1001&currency=EUR' },
		{ method: 'GET', path: '/v1/quotes/SKU-1?quantity=some&currency=EUR' },
		{ method: 'GET', path: '/v1/quotes/tea?quantity=1&currency=EUR' },
		{ method: 'GET', path: '/v1/quotes/SKU-1?quantity=1&currency=GBP' },
		...[
			[],
			[{ ...line, quantity: 0 }],
			[{ ...line, quantity: '1' }],
			[{ ...line, sku: 'tea' }],
		].map((lines) => {
			const body = { customer: 'ada', lines, currency: 'EUR' };
			return { method: 'POST', path: '/v1/quotes', body };
		}),
	];
	for (const request of wrong) {
		const { status } = await client.ask(request);
		if (status >= 400 && status < 500) continue;
		throw new Error(`${JSON.stringify(request)} returned ${status} instead of being rejected`);
	}
}

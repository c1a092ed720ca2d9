import { setTimeout as wait } from 'node:timers/promises';
import type { Order } from './order-plan.ts';

export interface Reply {
	readonly status: number;
	// biome-ignore lint/suspicious/noExplicitAny: whatever the shop says.
	readonly body: any;
}

export interface Request {
	readonly method?: string;
	readonly token?: string | undefined;
	readonly body?: unknown;
	readonly headers?: Readonly<Record<string, string>>;
}

/**
 * A client that retries until it gets a response, like every client of a server that may crash: a
 * broken connection or a 5xx leaves the effect unknown. Commands have an idempotency key, so
 * retries are safe.
 */
export class PersistentClient {
	readonly #url: string;
	requests = 0;
	retries = 0;
	/** Set when no server is left that could respond. */
	stopped = false;

	constructor(url: string) {
		this.#url = url;
	}

	async ask(path: string, request: Request = {}): Promise<Reply> {
		const deadline = performance.now() + 60_000;
		for (;;) {
			this.requests++;
			const response = await this.#once(path, request).catch(() => undefined);
			if (response !== undefined && response.status < 500) return response;
			if (this.stopped || performance.now() > deadline) {
				throw new Error(`${path} got no response: ${JSON.stringify(response)}`);
			}
			this.retries++;
			await wait(30 + Math.random() * 120);
		}
	}

	/** Retries until the response has this status. */
	async want(status: number, path: string, request: Request = {}): Promise<Reply['body']> {
		const response = await this.ask(path, request);
		if (response.status === status) return response.body;
		throw new Error(`${path} returned ${response.status}: ${JSON.stringify(response.body)}`);
	}

	/** Registers a customer of the shop. @returns Her token. */
	async signUp(): Promise<string> {
		const body = { email: 'ada@example.com', password: 'analytical engine' };
		await this.want(201, '/v1/users', { body: { ...body, name: 'Ada' } });
		return (await this.want(201, '/v1/sessions', { body })).token;
	}

	/** Orders one piece, and waits until the order is no longer pending. */
	async decidedOrder(token: string, sku: string, idempotencyKey: string): Promise<Order> {
		const headers = { 'idempotency-key': idempotencyKey, prefer: 'wait=5' };
		const request = { token, headers, body: { lines: [{ sku, quantity: 1 }] } };
		let order: Order = await this.want(201, '/v1/orders', request);
		const { id } = order;
		while (order.status === 'pending') order = await this.want(201, '/v1/orders', request);
		return { ...order, id };
	}

	async #once(path: string, { method, token, body, headers }: Request): Promise<Reply> {
		const response = await fetch(this.#url + path, {
			method: method ?? (body === undefined ? 'GET' : 'POST'),
			headers: {
				...(body !== undefined && { 'content-type': 'application/json' }),
				...(token !== undefined && { authorization: `Bearer ${token}` }),
				...headers,
			},
			signal: AbortSignal.timeout(15_000),
			...(body !== undefined && { body: JSON.stringify(body) }),
		});
		return { status: response.status, body: await response.json() };
	}
}

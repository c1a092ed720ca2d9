import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Config } from '@flotilla/server';
import type { ShopSettings } from './settings.ts';
import { openShop } from './start.ts';

/** The shop and its gateway in this process, with a temporary data directory. */
export interface HttpShop extends AsyncDisposable {
	readonly url: string;
	readonly operatorToken: string;
	ask(route: string, request?: HttpRequest): Promise<HttpResponse>;
	/** Registers and signs in a new customer. */
	newToken(): Promise<string>;
}

export interface HttpRequest {
	readonly token?: string;
	readonly body?: unknown;
	readonly headers?: Readonly<Record<string, string>>;
}

export interface HttpResponse {
	readonly status: number;
	// biome-ignore lint/suspicious/noExplicitAny: a test says what it expects.
	readonly body: any;
	readonly headers: Headers;
}

export async function openHttpShop(
	settings: Partial<ShopSettings> & Config = {},
): Promise<HttpShop> {
	await using opened = new AsyncDisposableStack();
	const data = await mkdtemp(join(tmpdir(), 'shop-'));
	opened.defer(() => rm(data, { recursive: true, force: true }));
	const shop = opened.use(
		await openShop({ port: 0, dataDir: data, logLevel: 'error', ...settings }),
	);
	const ask = (route: string, request?: HttpRequest): Promise<HttpResponse> =>
		askAt(shop.url, route, request);
	let people = 0;
	const close = opened.move();
	return {
		url: shop.url,
		operatorToken: shop.operator.token,
		ask,
		newToken: async () => {
			const body = { email: `somebody-${++people}@example.com`, password: 'analytical engine' };
			await ask('POST /v1/users', { body: { ...body, name: 'Somebody' } });
			return (await ask('POST /v1/sessions', { body })).body.token;
		},
		[Symbol.asyncDispose]: () => close.disposeAsync(),
	};
}

/** @param route `GET /v1/products`. */
export async function askAt(
	url: string,
	route: string,
	{ token, body, headers }: HttpRequest = {},
): Promise<HttpResponse> {
	const [method = '', path = ''] = route.split(' ');
	const response = await fetch(url + path, {
		method,
		headers: {
			...(body !== undefined && { 'content-type': 'application/json' }),
			...(token !== undefined && { authorization: `Bearer ${token}` }),
			...headers,
		},
		...(body !== undefined && { body: JSON.stringify(body) }),
	});
	const text = await response.text();
	const isJson = response.headers.get('content-type')?.includes('json') ?? false;
	return {
		status: response.status,
		body: isJson ? JSON.parse(text) : text,
		headers: response.headers,
	};
}

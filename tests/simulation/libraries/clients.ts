// A service that sends requests with each HTTP client, and uses parts of Node that prepare themselves on their first use.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import http, { type IncomingMessage } from 'node:http';
import https, { type RequestOptions } from 'node:https';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { inspect } from 'node:util';
import { app, contract, service } from 'flotilla';
import { z } from 'zod';

export const ORIGIN = 'https://partner.example';
const TARGET = `${ORIGIN}/notes?a=1`;
const post = { method: 'POST', headers: { 'x-note': 'one' } } as const;
const agent = new https.Agent({ keepAlive: true, maxSockets: 1 });

async function viaNode(url: string, options: RequestOptions): Promise<string> {
	const request = (url.startsWith('https') ? https : http).request(url, options);
	request.on('timeout', () => request.destroy(new Error('timed out')));
	if (options.headers && 'expect' in options.headers) await once(request, 'continue');
	request.write('hel');
	const [response] = (await once(request.end('lo'), 'response')) as [IncomingMessage];
	return `${response.statusCode} ${response.headers['x-reply']} ${await text(response)}`;
}

type UndiciResponse = Awaited<ReturnType<typeof import('undici').request>>;

async function ofUndici({ statusCode, headers, body }: UndiciResponse): Promise<string> {
	return `${statusCode} ${headers['x-reply']} ${await body.text()}`;
}

async function ofFetch(
	response: Pick<Response, 'status' | 'text'> & { headers: Pick<Headers, 'get'> },
) {
	return `${response.status} ${response.headers.get('x-reply')} ${await response.text()}`;
}

/** Each posts `hello` with a header. The first import of undici happens in a handler. */
export const senders = {
	fetch: async () => ofFetch(await fetch(TARGET, { ...post, body: 'hello' })),
	https: () => viaNode(TARGET, post),
	'https with an agent': () => viaNode(TARGET, { ...post, agent }),
	'https that expects 100': () =>
		viaNode(TARGET, { ...post, headers: { ...post.headers, expect: '100-continue' } }),
	'undici request': async () =>
		ofUndici(await (await import('undici')).request(TARGET, { ...post, body: 'hello' })),
	'undici fetch': async () => {
		const { Agent, fetch } = await import('undici');
		return ofFetch(await fetch(TARGET, { ...post, body: 'hello', dispatcher: new Agent() }));
	},
	'undici pool': async () => {
		await using pool = disposable(new (await import('undici')).Pool(ORIGIN));
		const body = Readable.from(['hel', 'lo']);
		return await ofUndici(await pool.request({ ...post, path: '/notes', query: { a: 1 }, body }));
	},
};

function disposable<T extends { close(): Promise<void> }>(value: T): T & AsyncDisposable {
	return Object.assign(value, { [Symbol.asyncDispose]: () => value.close() });
}

const others = {
	http: () => viaNode('http://partner.example:8080/notes', post),
	'https with a timeout': () => viaNode(TARGET, { ...post, timeout: 2_000 }),
	'https with a signal': () => viaNode(TARGET, { ...post, signal: AbortSignal.timeout(2_000) }),
	'https with a body in a GET': () => viaNode(TARGET, { headers: { 'content-length': 5 } }),
	'undici with a timeout': async () =>
		ofUndici(await (await import('undici')).request(TARGET, { headersTimeout: 2_000 })),
	async form() {
		const body = new FormData();
		body.set('file', new Blob(['hel', 'lo']), 'note.txt');
		return ofFetch(await fetch(TARGET, { method: 'POST', body }));
	},
	async 'web streams'() {
		const { body } = await fetch(TARGET);
		let read = '';
		for await (const piece of body?.pipeThrough(new TextDecoderStream()) ?? []) read += piece;
		return read;
	},
	async 'lazy internals'() {
		const failed = await Promise.try(() => assert.deepEqual([1], [2])).catch((error) => error.code);
		const asserted = await Promise.try(() => assert.ok(false)).catch((error) => error.code);
		const converted = await text(
			Readable.fromWeb(Readable.toWeb(Readable.from([Buffer.from('a')]))),
		);
		const shown = inspect(new Error('b', { cause: new URL(ORIGIN) }), { colors: true });
		const modules = await Promise.all([import('node:stream/web'), import('node:test/reporters')]);
		const inline = await (await fetch('data:,c')).text();
		return [failed, asserted, converted, shown.length > 0, modules.length, inline].join();
	},
};

const ways = { ...senders, ...others };
export type Way = keyof typeof ways;

const Sent = { input: z.object({ way: z.string() }), output: z.string() };
export const Clients = contract('clients', {
	version: 1,
	commands: { send: { ...Sent, idempotent: true }, sendOrFail: { ...Sent, idempotent: true } },
});

const clients = service(Clients, () => ({
	commands: {
		send: ({ way }) => ways[way as Way]().catch((error) => `${error.code ?? error.message}`),
		sendOrFail: ({ way }) => ways[way as Way](),
	},
}));

export default app('clients', [clients]);

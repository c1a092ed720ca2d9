// Turns a `Request` into HTTP/1.1 on a connection in memory. So the parser, the limits and the timeouts of the gateway apply
// to it, and no handler needs a second form.

import type { ClientRequest, IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setTimeout } from 'node:timers/promises';
import { nodeHttp } from '@flotilla/http';
import type { MemorySocket } from './memory-socket.ts';

/** They describe the connection of the host, or that in memory. */
const OF_CONNECTION = /^(?:connection|expect|keep-alive|te|trailer|transfer-encoding|upgrade)$/;
/** A stream that has not ended by then counts as a body, to which the timeouts of the gateway apply. */
const EMPTY_BODY_MS = 1_000;
const RESPONSE_HEADER_BYTES = 1_048_576;
const WITHOUT_BODY: readonly number[] = [204, 205, 304];

/** Rejects if the connection ends before a response. A client that leaves is no error, which the host would log. */
export async function fetchThrough(
	connect: () => MemorySocket,
	request: Request,
): Promise<Response> {
	try {
		return await exchange(connect, request);
	} catch (error) {
		if (request.signal.aborted) return new Response(null, { status: 499 });
		throw error;
	}
}

async function exchange(connect: () => MemorySocket, request: Request): Promise<Response> {
	const { method, signal } = request;
	if (request.bodyUsed) {
		throw new TypeError(
			'The body of the request has been read already. Mount the gateway before the code that reads it, or pass a clone.',
		);
	}
	const body = await bodyOf(request);
	signal.throwIfAborted();
	const { host, pathname, search } = new URL(request.url);
	const given = [...request.headers].filter(
		([name]) => !OF_CONNECTION.test(name) && name !== 'content-length',
	);
	// With a length that middleware has made wrong, the rest of the body would be a second request.
	const framing = body && { 'transfer-encoding': 'chunked' };
	const headers = { host, ...Object.fromEntries(given), ...framing };
	const sent = nodeHttp.request({
		method,
		path: pathname + search,
		headers,
		signal,
		createConnection: connect,
		maxHeaderSize: RESPONSE_HEADER_BYTES,
	});
	return standardResponse(await send(sent, body), method);
}

function send(
	sent: ClientRequest,
	body: AsyncIterable<Uint8Array> | undefined,
): Promise<IncomingMessage> {
	return new Promise((resolve, reject) => {
		sent.on('response', resolve).on('error', reject);
		if (body === undefined) sent.end();
		else {
			sent.flushHeaders();
			pipeline(body, sent).catch(reject);
		}
	});
}

/** Servers give every POST a stream, even an empty one. An empty body needs no content type. */
async function bodyOf({ body, headers }: Request): Promise<AsyncIterable<Uint8Array> | undefined> {
	if (body === null || headers.get('content-length') === '0') return undefined;
	// To cancel the rest of a rejected body would make some hosts close the connection before the response.
	const chunks = body.values({ preventCancel: true });
	if (headers.has('content-type')) return chunks;
	const first = chunks.next();
	const early = await Promise.race([first, setTimeout(EMPTY_BODY_MS, undefined, { ref: false })]);
	return early?.done ? undefined : joined(first, chunks);
}

async function* joined(
	first: Promise<IteratorResult<Uint8Array>>,
	rest: AsyncIterable<Uint8Array>,
): AsyncIterable<Uint8Array> {
	const { done, value } = await first;
	if (!done) yield value;
	yield* rest;
}

function standardResponse(incoming: IncomingMessage, method: string): Response {
	const { statusCode: status = 500, socket } = incoming;
	const headers = new Headers();
	for (const [name, values = []] of Object.entries(incoming.headersDistinct)) {
		if (!OF_CONNECTION.test(name)) for (const value of values) headers.append(name, value);
	}
	incoming.once('close', () => socket.destroy());
	if (method === 'HEAD' || WITHOUT_BODY.includes(status)) {
		incoming.resume();
		return new Response(null, { status, headers });
	}
	const strategy = new ByteLengthQueuingStrategy({ highWaterMark: incoming.readableHighWaterMark });
	return new Response(Readable.toWeb(incoming, { strategy }), { status, headers });
}

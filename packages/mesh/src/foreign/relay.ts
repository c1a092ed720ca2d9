import type {
	ClientRequest,
	IncomingHttpHeaders,
	IncomingMessage,
	RequestListener,
	ServerResponse,
} from 'node:http';
import { pipeline } from 'node:stream/promises';
import { errorTable, FlotillaError, isFlotillaError } from 'flotilla';
import { meshLimits } from '../limits.ts';

/** The header in which a program learns the calling service. */
export const peerHeader = 'flotilla-peer';

const HOP_BY_HOP =
	/^(?:connection|keep-alive|proxy(?:-.*)?|te|trailer|transfer-encoding|upgrade|expect)$/;

/** The headers for the next hop (RFC 9110, 7.6.1), without a claim of the peer in any spelling. */
export function passedOn({ headers }: IncomingMessage): IncomingHttpHeaders {
	const named = (headers.connection ?? '').toLowerCase().split(/\s*,\s*/);
	const isKept = (name: string): boolean =>
		name === 'content-length' ||
		!(HOP_BY_HOP.test(name) || named.includes(name) || name.replace(/[^a-z]/g, '-') === peerHeader);
	return Object.fromEntries(Object.entries(headers).filter(([name]) => isKept(name)));
}

/**
 * Passes each request to the one that `open` makes, and its response back. Answers errors as problems (RFC 9457).
 *
 * @param open Returns a request on an established connection, so that a failure before it has no effect.
 */
export function relay(open: (request: IncomingMessage) => Promise<ClientRequest>): RequestListener {
	return async (request, response) => {
		try {
			const outgoing = await open(request);
			if (response.destroyed) return void outgoing.destroy();
			response.once('close', () => outgoing.destroy());
			outgoing.setTimeout(meshLimits.proxyIdleMs, () =>
				outgoing.destroy(new Error('it was silent')),
			);
			// Node.js would send the body of a GET without a frame, where it could pass for another request.
			if (request.headers['transfer-encoding']) outgoing.setHeader('transfer-encoding', 'chunked');
			const answer = await new Promise<IncomingMessage>((resolve, reject) => {
				outgoing.once('close', () => reject(new Error('it closed the connection')));
				request.pipe(outgoing.once('response', resolve).on('error', reject));
			});
			await pipeline(answer, response.writeHead(answer.statusCode ?? 502, passedOn(answer)));
		} catch (error) {
			refuse(response, error);
		}
	};
}

/** Resolves when the request has a connection. Rejects with `FLOTILLA_UNAVAILABLE`, and nothing was sent. */
export function connected(request: ClientRequest, withinMs: number): Promise<ClientRequest> {
	const timer = setTimeout(() => request.destroy(new Error('no connection in time')), withinMs);
	return new Promise<ClientRequest>((resolve, reject) => {
		request.on('error', ({ message }) => {
			reject(
				new FlotillaError('FLOTILLA_UNAVAILABLE', `${request.host} cannot be reached: ${message}.`),
			);
		});
		request.once('socket', (socket) => {
			if (!socket.connecting) resolve(request);
			else
				socket.once(request.protocol === 'https:' ? 'secureConnect' : 'connect', () =>
					resolve(request),
				);
		});
	}).finally(() => clearTimeout(timer));
}

function refuse(response: ServerResponse, error: unknown): void {
	if (response.headersSent) {
		response.destroy();
		return;
	}
	const {
		code,
		message: detail,
		effect,
	} = isFlotillaError(error)
		? error
		: new FlotillaError(
				'FLOTILLA_CONNECTION_LOST',
				`The callee did not answer: ${(error as Error).message}.`,
				{ effect: 'unknown' },
			);
	const { status } = errorTable[code];
	response.writeHead(status, { 'content-type': 'application/problem+json', connection: 'close' });
	response.end(JSON.stringify({ status, code, detail, effect }));
}

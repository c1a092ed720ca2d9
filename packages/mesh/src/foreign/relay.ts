import type { ClientRequest, IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { endToEndHeaders } from '@flotilla/gateway';
import { errorTable, FlotillaError, isFlotillaError } from 'flotilla';
import { meshLimits } from '../limits.ts';

/** The header in which a program learns the calling service. */
export const peerHeader = 'flotilla-peer';

/** Marks the response of a proxy that could not reach its program, so that the program has seen nothing. */
export const unreachableHeader = 'flotilla-unreachable';

/** A request to a proxy, and the response to it. */
export interface Exchange {
	readonly request: IncomingMessage;
	readonly response: ServerResponse;
}

/** Passes back the response that `forward` gets for each request. Sends errors as problems (RFC 9457). */
export function relay(forward: (exchange: Exchange) => Promise<IncomingMessage>): RequestListener {
	return async (request, response) => {
		try {
			const answer = await forward({ request, response });
			const headers = endToEndHeaders(answer.headers, (name) => name !== unreachableHeader);
			await pipeline(answer, response.writeHead(answer.statusCode ?? 502, headers));
		} catch (error) {
			refuse(response, error);
		}
	};
}

/**
 * Sends the request of an exchange, and resolves when its response begins.
 *
 * @param outgoing A request on an established connection, so that a failure before it has no effect.
 * @param body The body, if it has been read already.
 */
export function send(
	outgoing: ClientRequest,
	{ request, response }: Exchange,
	body?: Buffer,
): Promise<IncomingMessage> {
	return new Promise((resolve, reject) => {
		const cancel = (): void => void outgoing.destroy();
		outgoing.once('response', resolve).on('error', reject);
		outgoing.once('close', () => {
			response.off('close', cancel);
			reject(new Error('it closed the connection'));
		});
		if (response.destroyed) return cancel();
		response.once('close', cancel);
		outgoing.setTimeout(meshLimits.proxyIdleMs, () => outgoing.destroy(new Error('it was silent')));
		// Node.js would send the body of a GET without a frame, where it could pass for another request.
		if (request.headers['transfer-encoding']) outgoing.setHeader('transfer-encoding', 'chunked');
		if (body === undefined) request.pipe(outgoing);
		else outgoing.end(body);
	});
}

/** Resolves when the request has a connection. Rejects with `FLOTILLA_UNAVAILABLE`, and nothing was sent. */
export function connected(request: ClientRequest, timeoutMs: number): Promise<ClientRequest> {
	const timer = setTimeout(() => request.destroy(new Error('no connection in time')), timeoutMs);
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
	// Closing with an unread body could reset the connection before the other proxy has read the mark.
	if (!response.hasHeader(unreachableHeader)) response.setHeader('connection', 'close');
	response.writeHead(status, { 'content-type': 'application/problem+json' });
	response.end(JSON.stringify({ status, code, detail, effect }));
}

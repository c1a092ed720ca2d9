import { hash } from 'node:crypto';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { hasBody } from '../request-head.ts';

/** Whether an offer to upgrade opens a WebSocket (RFC 6455, section 4.1). */
export function isHandshake(request: IncomingMessage): boolean {
	const { method, httpVersion, headers } = request;
	return (
		method === 'GET' &&
		httpVersion === '1.1' &&
		namesWebSocket(headers) &&
		headers['sec-websocket-key'] !== undefined &&
		!hasBody(request)
	);
}

/**
 * Whether a response with 101 proves that the service speaks WebSocket from now on. A service that still speaks HTTP would
 * take requests through the tunnel that the gateway has never checked.
 */
export function acceptsHandshake(
	request: IncomingHttpHeaders,
	response: IncomingHttpHeaders,
): boolean {
	const proof = hash(
		'sha1',
		`${request['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`,
		'base64',
	);
	return namesWebSocket(response) && response['sec-websocket-accept'] === proof;
}

function namesWebSocket({ upgrade }: IncomingHttpHeaders): boolean {
	return String(upgrade).toLowerCase() === 'websocket';
}

/** Passes bytes both ways, as fast as each side reads, until a side leaves or no byte has moved for `idleMs`. */
export function tunnel(client: Socket, service: Duplex, idleMs: number): void {
	client.setTimeout(idleMs, () => client.destroy());
	client.once('close', () => service.destroy());
	service.once('close', () => client.destroySoon());
	client.pipe(service).pipe(client);
}

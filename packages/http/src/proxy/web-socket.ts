import { hash } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { namesWebSocket } from '../request-head.ts';

/**
 * Whether a response with 101 proves that the service speaks WebSocket from now on. A service that still speaks HTTP would
 * take requests through the tunnel that the proxy has never checked.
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

/** Passes bytes both ways, as fast as each side reads, until a side leaves or no byte has moved for `idleMs`. */
export function tunnel(client: Socket, service: Duplex, idleMs: number): void {
	client.setTimeout(idleMs, () => client.destroy());
	client.once('close', () => service.destroy());
	service.once('close', () => client.destroySoon());
	client.pipe(service).pipe(client);
}

import type { IncomingMessage, Server } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import type { Address, TlsOptions } from '../host/network.ts';
import { bind } from './bind.ts';
import { nodeLimits } from './limits.ts';

/** A request of an operator. */
export interface HttpRequest {
	/** The method and the path without its query, such as `GET /metrics`. */
	readonly route: string;
	/** The `Host` header; empty when there is none. */
	readonly host: string;
	/** The `Authorization` header. */
	readonly authorization: string | undefined;
	/** Whether it is encrypted, or comes from the address at which it arrives, and so has crossed no network. */
	readonly isConfidential: boolean;
	/** The body as text; empty when there is none. */
	readonly body: string;
}

/** The response to an `HttpRequest`. */
export interface HttpResponse {
	readonly status: number;
	readonly contentType: string;
	readonly body: string;
}

/** A small HTTP server for operators. It does not keep the process alive. */
export interface HttpServer {
	/** The actual address. */
	readonly address: Address;
	/** Stops listening and closes all connections. */
	close(): void;
}

/**
 * Binds an address and responds to HTTP requests with small bodies.
 *
 * @param reply Must not reject.
 * @param bodyLengthMax The most characters of a body, for a request whose body is still empty.
 * @param tls Returns the certificate for clients that begin a handshake. Others are served in plain text.
 * @throws {FlotillaError} `FLOTILLA_ADDRESS_IN_USE` or `FLOTILLA_ADDRESS_UNAVAILABLE`.
 */
export async function serveHttp(
	at: Address,
	reply: (request: HttpRequest) => Promise<HttpResponse>,
	bodyLengthMax: (head: HttpRequest) => number,
	tls?: () => TlsOptions,
): Promise<HttpServer> {
	// An `import` would load Node's whole HTTP client, too.
	const { createServer } = process.getBuiltinModule('node:http');
	const server = createServer(
		{
			headersTimeout: nodeLimits.operationsRequestTimeoutMs,
			requestTimeout: nodeLimits.operationsRequestTimeoutMs,
		},
		async (request, response) => {
			// A pipelined request has no socket for its response yet, which would wait in memory.
			if (response.socket === null) return void request.socket.destroy();
			const body = await bodyOf(request, bodyLengthMax(requestOf(request, '')));
			const {
				status,
				contentType,
				body: text,
			} = body === undefined ? tooLarge : await reply(requestOf(request, body));
			const headers = { 'content-type': contentType, 'cache-control': 'no-store' };
			response.writeHead(
				status,
				body === undefined ? { ...headers, connection: 'close' } : headers,
			);
			response.end(text);
		},
	);
	if (tls !== undefined) {
		const accept = (await import('./optional-tls.ts')).optionalTls(tls);
		const [serve] = server.listeners('connection');
		server.removeAllListeners('connection');
		server.on('connection', (socket) => accept(socket, (one) => serve?.call(server, one)));
	}
	const open = boundConnections(server);
	await bind(server, at);
	server.unref();
	const { address, port } = server.address() as AddressInfo;
	return {
		address: { host: address, port },
		close: () => {
			server.close();
			for (const socket of open) socket.destroy();
		},
	};
}

/** Closes the oldest connection beyond the limit: clients that hold many must not keep out a health check. */
function boundConnections(server: Server): ReadonlySet<Socket> {
	const open = new Set<Socket>();
	server.on('connection', (socket) => {
		open.add(socket);
		socket.once('close', () => open.delete(socket));
		const [oldest] = open;
		if (open.size <= nodeLimits.operationsConnections || oldest === undefined) return;
		open.delete(oldest);
		oldest.destroy();
	});
	return open;
}

const tooLarge: HttpResponse = {
	status: 413,
	contentType: 'text/plain; charset=utf-8',
	body: 'The body is too large.\n',
};

/**
 * Reads the body; `undefined` if it is too large. Never settles if the client disconnects early.
 */
function bodyOf(request: IncomingMessage, lengthMax: number): Promise<string | undefined> {
	return new Promise((resolve) => {
		let text = '';
		request.setEncoding('utf8');
		request.on('data', (part: string) => {
			text += part;
			if (text.length <= lengthMax) return;
			text = '';
			resolve(undefined);
		});
		request.on('end', () => resolve(text));
		request.on('error', () => {});
	});
}

function requestOf(request: IncomingMessage, body: string): HttpRequest {
	const { method, url = '/', headers, socket } = request;
	const [path] = url.split('?', 1);
	return {
		route: `${method === 'HEAD' ? 'GET' : method} ${path}`,
		host: headers.host ?? '',
		authorization: headers.authorization,
		isConfidential: 'encrypted' in socket || socket.remoteAddress === socket.localAddress,
		body,
	};
}

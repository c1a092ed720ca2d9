import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';

/** A request as the core of node:http2 delivers it. */
export interface RequestStream {
	readonly stream: ServerHttp2Stream;
	/** With `host`, as in HTTP/1.1. */
	readonly headers: IncomingHttpHeaders;
	readonly rawHeaders: string[];
	/** The connection. Only node:http2 may read from it or write to it. */
	readonly socket: Socket;
}

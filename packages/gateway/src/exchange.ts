import type { IncomingHttpHeaders } from 'node:http';
import type { Drainable, RequestHead } from '@flotilla/http';

// The parts of a request and a response of node:http that all protocols use. A gRPC call has only these.

/** The body of a request, as it arrives. */
export interface BodySource {
	readonly headers: IncomingHttpHeaders;
	/** Whether the body may be incomplete, because the request was given up. */
	readonly aborted: boolean;
	on(event: 'data', listener: (chunk: Buffer) => void): unknown;
	on(event: 'error', listener: (error: Error) => void): unknown;
	on(event: 'end', listener: () => void): unknown;
	off(event: 'data', listener: (chunk: Buffer) => void): unknown;
}

export type Incoming = RequestHead & BodySource;

export interface Outgoing extends Drainable {
	readonly statusCode: number;
	/** Whether trailers follow the body, whose length is then not announced. */
	readonly hasTrailers?: boolean;
	readonly headersSent: boolean;
	/** The bytes that wait for the client. */
	readonly writableLength: number;
	readonly writableEnded: boolean;
	/** Whether all of it has left the process. */
	readonly writableFinished: boolean;
	readonly destroyed: boolean;
	getHeader?(name: string): unknown;
	setHeader(name: string, value: string): unknown;
	/** @param headers Names and values in turn. */
	writeHead(status: number, headers: string[]): unknown;
	end(body?: string | Uint8Array): unknown;
	/** Breaks the response off after this time without progress. */
	setTimeout(timeoutMs: number): unknown;
}

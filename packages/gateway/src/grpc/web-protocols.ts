// The protocols that carry gRPC calls without trailers, so that browsers and HTTP/1.1 can use them.
// https://connectrpc.com/docs/protocol and https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-WEB.md
import type { IncomingHttpHeaders } from 'node:http';
import { malformed } from '@flotilla/http';
import {
	connectTimeoutMs,
	framed,
	type GrpcStatus,
	grpcTimeoutMs,
	trailersOf,
} from '@flotilla/http/grpc';
import { connectErrorOf } from './problem-status.ts';

/** The protocol of a call, as its content type names it. */
export interface WebProtocol {
	readonly contentType: string;
	readonly isJson: boolean;
	/** Whether the bodies are in base64. */
	readonly isText: boolean;
	/** The only kind of method that it can call; `undefined` for both. */
	readonly only: 'unary' | 'streaming' | undefined;
	/** The header that names the compression of the request. */
	readonly encodingHeader: string;
	readonly timeoutMs: (headers: IncomingHttpHeaders) => number | undefined;
	/** Returns the frame that ends a response. `undefined` if a body is one message without a frame. */
	readonly lastFrame: ((status: GrpcStatus | undefined) => Buffer) | undefined;
}

const END_OF_STREAM = 0x02;
const TRAILERS = 0x80;
const BASE64_CHUNKS_MAX = 1_024;

type Family = Omit<WebProtocol, 'contentType' | 'isJson' | 'isText'>;

const connectUnary: Family = {
	only: 'unary',
	encodingHeader: 'content-encoding',
	timeoutMs: (headers) => connectTimeoutMs(headers['connect-timeout-ms']?.toString()),
	lastFrame: undefined,
};

const connectStreaming: Family = {
	only: 'streaming',
	encodingHeader: 'connect-content-encoding',
	timeoutMs: connectUnary.timeoutMs,
	lastFrame(status) {
		const end = { error: status && connectErrorOf(status).body };
		return framed(Buffer.from(JSON.stringify(end)), END_OF_STREAM);
	},
};

const grpcWeb: Family = {
	only: undefined,
	encodingHeader: 'grpc-encoding',
	timeoutMs: (headers) => grpcTimeoutMs(headers['grpc-timeout']?.toString()),
	lastFrame(status) {
		const lines = Object.entries(trailersOf(status)).map(([name, value]) => `${name}:${value}\r\n`);
		return framed(Buffer.from(lines.join('')), TRAILERS);
	},
};

const families: Readonly<Record<string, Family>> = {
	'application/json': connectUnary,
	'application/proto': connectUnary,
	'application/connect+json': connectStreaming,
	'application/connect+proto': connectStreaming,
	'application/grpc-web': grpcWeb,
	'application/grpc-web+json': grpcWeb,
	'application/grpc-web+proto': grpcWeb,
	'application/grpc-web-text': grpcWeb,
	'application/grpc-web-text+proto': grpcWeb,
};

const protocols: ReadonlyMap<string, WebProtocol> = new Map(
	Object.entries(families).map(([contentType, family]) => [
		contentType,
		{
			contentType,
			isJson: contentType.endsWith('json'),
			isText: contentType.includes('-text'),
			...family,
		},
	]),
);

/** Returns `undefined` for any other content type, or another charset than UTF-8. */
export function webProtocolOf(contentType = ''): WebProtocol | undefined {
	return protocols.get(contentType.toLowerCase().replace(/ ?; ?charset="?utf-?8"?$/, ''));
}

/**
 * Decodes a body in base64. Its sender may have padded each of its chunks.
 *
 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`
 */
export function fromBase64(body: Buffer): Buffer {
	const text = body.toString('latin1');
	if (/[^A-Za-z0-9+/=]/.test(text)) malformed('The body is not in base64.');
	const chunks = text.split(/=+/, BASE64_CHUNKS_MAX + 1);
	if (chunks.length > BASE64_CHUNKS_MAX) malformed('The body has too many chunks of base64.');
	return Buffer.concat(chunks.map((chunk) => Buffer.from(chunk, 'base64')));
}

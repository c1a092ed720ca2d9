import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import {
	createServer as createHttp2Server,
	type Http2ServerRequest,
	type Http2ServerResponse,
} from 'node:http2';
import type { Socket } from 'node:net';
import { errorTable, FlotillaError } from 'flotilla';
import { limits } from '../limits.ts';
import { encode } from '../otlp/codec.ts';
import type { Signal } from '../otlp/messages.ts';
import { frameHeadBytes, Intake } from './intake.ts';
import type { StoreThread } from './store-thread.ts';

const httpPaths = new Map<unknown, Signal>([
	['/v1/traces', 'traces'],
	['/v1/logs', 'logs'],
	['/v1/metrics', 'metrics'],
]);
const grpcPaths = new Map<unknown, Signal>([
	['/opentelemetry.proto.collector.trace.v1.TraceService/Export', 'traces'],
	['/opentelemetry.proto.collector.logs.v1.LogsService/Export', 'logs'],
	['/opentelemetry.proto.collector.metrics.v1.MetricsService/Export', 'metrics'],
]);
const formats = new Map<unknown, 'json' | 'protobuf'>([
	['application/json', 'json'],
	['application/x-protobuf', 'protobuf'],
]);
/** Codes of gRPC by status of HTTP. Exporters repeat a request after 14, `UNAVAILABLE`. */
const grpcCodes: Readonly<Record<number, number>> = {
	400: 3,
	401: 16,
	403: 7,
	404: 12,
	413: 8,
	415: 12,
	429: 14,
	503: 14,
};
const grpcInternal = 13;
/** Exporters of metrics usually send once a minute. */
const idleMs = 90_000;

/** Serves OTLP on connections that the port of a collector hands over. */
export interface Receivers {
	http(socket: Socket): void;
	grpc(socket: Socket): void;
	close(): void;
}

export function receivers(thread: StoreThread, token: string | undefined): Receivers {
	const intake = new Intake(thread, token);
	const http = createServer(
		{
			requestTimeout: limits.requestMs,
			connectionsCheckingInterval: 1_000,
			keepAliveTimeout: idleMs,
		},
		(request, response) => void answerHttp(intake, request, response),
	);
	// Starts the timeouts of node:http.
	http.emit('listening');
	const grpc = createHttp2Server(
		{ settings: { maxConcurrentStreams: 16 } },
		(request, response) => void answerGrpc(intake, request, response),
	);
	// Without a listener, Node.js writes `100 Continue` even to a cancelled stream, which ends the process.
	grpc.on('checkContinue', (request, response) => grpc.emit('request', request, response));
	grpc.setTimeout(idleMs);
	return {
		http: (socket) => {
			http.emit('connection', socket);
			socket.resume();
		},
		grpc: (socket) => {
			socket.allowHalfOpen = false;
			grpc.emit('connection', socket);
		},
		close: () => void http.close(),
	};
}

async function answerHttp(
	intake: Intake,
	request: IncomingMessage,
	response: ServerResponse,
): Promise<void> {
	const { method, url = '/', headers } = request;
	if (method !== 'POST' || !url.startsWith('/v1/')) {
		// The client has reused this connection for the console, which gets new ones.
		response.writeHead(307, { location: url.replace(/^[/\\]*/, '/'), connection: 'close' }).end();
		return;
	}
	const signal = httpPaths.get(url.split('?')[0]);
	const format = formats.get(headers['content-type']?.split(';')[0]?.trim().toLowerCase());
	const refusal =
		signal === undefined
			? unknownPath(httpPaths)
			: format === undefined
				? new FlotillaError(
						'FLOTILLA_CONTENT_TYPE_UNSUPPORTED',
						`OTLP has the types ${[...formats.keys()].join(' and ')}.`,
					)
				: await intake.take({ signal, format, request });
	request.resume();
	const status = { message: refusal?.message };
	response.statusCode = refusal === undefined ? 200 : errorTable[refusal.code].status;
	response.setHeader(
		'content-type',
		format === 'protobuf' ? 'application/x-protobuf' : 'application/json',
	);
	response.end(format === 'protobuf' ? encode('Status', status) : JSON.stringify(status));
}

async function answerGrpc(
	intake: Intake,
	request: Http2ServerRequest,
	response: Http2ServerResponse,
): Promise<void> {
	const { url, stream } = request;
	const late = setTimeout(() => stream.destroy(), limits.requestMs).unref();
	stream.once('close', () => clearTimeout(late));
	const signal = grpcPaths.get(url);
	const refusal =
		signal === undefined
			? unknownPath(grpcPaths)
			: await intake.take({ signal, format: 'grpc', request });
	request.resume();
	if (stream.destroyed || stream.closed) return;
	response.writeHead(200, { 'content-type': 'application/grpc', 'grpc-accept-encoding': 'gzip' });
	response.addTrailers(
		refusal === undefined
			? { 'grpc-status': 0 }
			: {
					'grpc-status': grpcCodes[errorTable[refusal.code].status] ?? grpcInternal,
					'grpc-message': encodeURIComponent(refusal.message.toWellFormed()),
				},
	);
	response.end(Buffer.alloc(refusal === undefined ? frameHeadBytes : 0));
}

function unknownPath(paths: ReadonlyMap<unknown, Signal>): FlotillaError {
	return new FlotillaError(
		'FLOTILLA_ROUTE_UNKNOWN',
		`The collector has only ${[...paths.keys()].join(', ')}.`,
	);
}

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { nodeHttp } from '@flotilla/http';
import { type GrpcMethod, grpcServer, statusCodes } from '@flotilla/http/grpc';
import { errorTable, FlotillaError } from 'flotilla';
import type { Tokens } from 'flotilla/internal';
import { limits } from '../limits.ts';
import { encode } from '../otlp/codec.ts';
import type { Signal } from '../otlp/messages.ts';
import { Intake } from './intake.ts';
import type { StoreThread } from './store-thread.ts';

const httpPaths = new Map<unknown, Signal>([
	['/v1/traces', 'traces'],
	['/v1/logs', 'logs'],
	['/v1/metrics', 'metrics'],
]);
const grpcPaths = new Map<string, Signal>([
	['/opentelemetry.proto.collector.trace.v1.TraceService/Export', 'traces'],
	['/opentelemetry.proto.collector.logs.v1.LogsService/Export', 'logs'],
	['/opentelemetry.proto.collector.metrics.v1.MetricsService/Export', 'metrics'],
]);
const formats = new Map<unknown, 'json' | 'protobuf'>([
	['application/json', 'json'],
	['application/x-protobuf', 'protobuf'],
]);
/** Exporters of metrics usually send once a minute. */
const idleMs = 90_000;

/** Serves OTLP on connections that the port of a collector hands over. */
export interface Receivers {
	http(socket: Socket): void;
	grpc(socket: Socket): void;
	close(): void;
}

export function receivers(thread: StoreThread, token: Tokens | undefined): Receivers {
	const intake = new Intake(thread, token);
	const http = nodeHttp.createServer(
		{
			requestTimeout: limits.requestMs,
			connectionsCheckingInterval: 1_000,
			keepAliveTimeout: idleMs,
		},
		(request, response) => void handleHttp(intake, request, response),
	);
	// Starts the timeouts of node:http.
	http.emit('listening');
	const grpc = grpcServer({
		methods: new Map([...grpcPaths].map(([path, signal]) => [path, exportMethod(intake, signal)])),
		acceptsGzip: true,
		callsPerConnection: 16,
		timeoutMs: limits.requestMs,
	});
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

async function handleHttp(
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
	const rejection =
		signal === undefined
			? unknownPath()
			: format === undefined
				? new FlotillaError(
						'FLOTILLA_CONTENT_TYPE_UNSUPPORTED',
						`OTLP has the types ${[...formats.keys()].join(' and ')}.`,
					)
				: await intake.take({
						signal,
						format,
						address: request.socket.remoteAddress,
						headers,
						body: request,
					});
	request.resume();
	const status = { message: rejection?.message };
	response.statusCode = rejection === undefined ? 200 : errorTable[rejection.code].status;
	response.setHeader(
		'content-type',
		format === 'protobuf' ? 'application/x-protobuf' : 'application/json',
	);
	response.end(format === 'protobuf' ? encode('Status', status) : JSON.stringify(status));
}

function exportMethod(intake: Intake, signal: Signal): GrpcMethod {
	return async (call) => {
		const { stream: body, headers } = call;
		const address = body.session?.socket.remoteAddress;
		const error = await intake.take({ signal, format: 'protobuf', address, headers, body, call });
		if (error === undefined) call.send(new Uint8Array());
		else if (errorTable[error.code].status !== 429) throw error;
		// Exporters retry after UNAVAILABLE, but drop their data after RESOURCE_EXHAUSTED.
		else call.end({ code: statusCodes.unavailable, message: error.message });
	};
}

function unknownPath(): FlotillaError {
	return new FlotillaError(
		'FLOTILLA_ROUTE_UNKNOWN',
		`The collector has only ${[...httpPaths.keys()].join(', ')}.`,
	);
}

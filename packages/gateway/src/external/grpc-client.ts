import { type ClientHttp2Stream, constants, type IncomingHttpHeaders } from 'node:http2';
import { framed, messagesOf, statusIn } from '@flotilla/http/grpc';
import { encodeMessage } from '@flotilla/http/protobuf';
import { isFlotillaError } from 'flotilla';
import type { ExternalClient, ExternalRequest } from 'flotilla/internal';
import { wrapped } from '../grpc/contract-messages.ts';
import { grpcService, type MethodTypes } from '../grpc/grpc-service.ts';
import type { Endpoint } from './endpoint.ts';
import { externalError, tooLargeResponse, unreadableResponse } from './failures.ts';
import { GrpcConnection } from './grpc-connection.ts';
import { decoded, errorOf } from './grpc-response.ts';

/** `grpc-timeout` has at most eight digits. */
const TIMEOUT_MAX_MS = 99_999_999;

/** Calls the unary and server-streaming methods of a gRPC service, with the frames and messages of the gateway. */
export class GrpcClient implements ExternalClient {
	readonly #endpoint: Endpoint;
	readonly #basePath: string;
	readonly #connection: GrpcConnection;
	/** By name of the operation. */
	readonly #methods: ReadonlyMap<string, MethodTypes>;

	constructor(endpoint: Endpoint) {
		const { contract, url, lock } = endpoint;
		const { origin, pathname } = new URL(url);
		const { methods } = grpcService(contract, [...contract.operations.values()], lock);
		this.#endpoint = endpoint;
		this.#basePath = pathname === '/' ? '' : pathname;
		this.#connection = new GrpcConnection(origin);
		this.#methods = new Map(methods.map((method) => [method.operation.name, method]));
	}

	async send(request: ExternalRequest): Promise<unknown> {
		const values: unknown[] = [];
		for await (const value of this.stream(request)) {
			if (values.push(value) > 1) break;
		}
		if (values.length === 1) return values[0];
		throw unreadableResponse(request.operation, 'does not have exactly one message');
	}

	async *stream(request: ExternalRequest): AsyncIterable<unknown> {
		const { operation, input, signal, timeoutMs } = request;
		const method = this.#methods.get(operation.name) as MethodTypes;
		const body = framed(encodeMessage(method.request.type, wrapped(method.request, input)));
		const headers = {
			...Object.fromEntries(await this.#endpoint.headersOf(request)),
			':method': 'POST',
			':path': this.#basePath + method.path,
			'content-type': 'application/grpc',
			'grpc-accept-encoding': 'gzip',
			...(timeoutMs <= TIMEOUT_MAX_MS && { 'grpc-timeout': `${Math.ceil(timeoutMs)}m` }),
			te: 'trailers',
		};
		const session = await this.#connection.session();
		signal.throwIfAborted();
		const stream = session.request(headers, { signal }).end(body);
		try {
			yield* this.#read(method, stream);
		} finally {
			if (isFlotillaError(signal.reason, 'FLOTILLA_DEADLINE_EXCEEDED'))
				this.#connection.suspect(session);
			stream.close(constants.NGHTTP2_CANCEL);
		}
	}

	close(): void {
		this.#connection.close();
	}

	async *#read(method: MethodTypes, stream: ClientHttp2Stream): AsyncIterable<unknown> {
		const { operation } = method;
		let trailers: IncomingHttpHeaders = {};
		stream.once('trailers', (received) => {
			trailers = received;
		});
		const head = await headOf(stream);
		if (head['content-type']?.startsWith('application/grpc')) {
			for await (const message of this.#messages(method, stream, head))
				yield decoded(operation, method.response, message);
		} else if (statusIn(head) === undefined) {
			// A proxy has responded.
			const status = Number(head[':status']);
			throw externalError(operation, {
				kind: status >= 400 && status < 429 ? 'rejected' : 'failed',
				status,
				body: '',
			});
		}
		const status = statusIn(trailers) ?? statusIn(head);
		if (status === undefined) throw new Error('The stream has ended without a status.');
		if (status.code !== 0) throw errorOf(method, status);
	}

	async *#messages(
		{ operation }: MethodTypes,
		stream: ClientHttp2Stream,
		head: IncomingHttpHeaders,
	): AsyncIterable<Buffer> {
		const { responseBytes: bytesMax } = this.#endpoint;
		try {
			yield* messagesOf(stream.iterator({ destroyOnReturn: false }), {
				bytesMax,
				allowsGzip: head['grpc-encoding'] === 'gzip',
			});
		} catch (cause) {
			if (isFlotillaError(cause, 'FLOTILLA_BODY_TOO_LARGE'))
				throw tooLargeResponse(operation, bytesMax);
			throw new Error('The stream has broken off.', { cause });
		} finally {
			// A stream with unread data would never be released.
			stream.resume();
		}
	}
}

function headOf(stream: ClientHttp2Stream): Promise<IncomingHttpHeaders> {
	return new Promise((resolve, reject) => {
		stream.once('response', resolve).on('error', reject);
		stream.once('close', () => reject(new Error('The stream has closed without a response.')));
	});
}

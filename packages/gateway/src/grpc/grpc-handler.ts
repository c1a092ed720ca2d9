import { unsupported } from '@flotilla/http';
import type { GrpcStatus } from '@flotilla/http/grpc';
import { decodeMessage, encodeMessage, messageOfJson } from '@flotilla/http/protobuf';
import { FlotillaError, isDeclaredError, isFlotillaError } from 'flotilla';
import type { ContractsLock, Operation } from 'flotilla/internal';
import { ofSender } from '../body-size.ts';
import { reportDeprecation } from '../deprecation.ts';
import type { LastingParts } from '../handler-parts.ts';
import type { RequestStream } from '../http2/request-stream.ts';
import { idempotencyKeyOf } from '../idempotency-key.ts';
import { type Admission, recordsResults } from '../pipeline/operation-pipeline.ts';
import { preferredWaitMs } from '../prefer.ts';
import type { AnyContext, RequestContext } from '../request-context.ts';
import { rejectUnknownFields } from '../request-input.ts';
import { parseStrictJson } from '../strict-json.ts';
import { type SchemaMessage, unwrapped, wrapped } from './contract-messages.ts';
import { GrpcExchange } from './grpc-exchange.ts';
import { type GrpcMethod, type GrpcServices, grpcServices } from './grpc-methods.ts';
import { describeHealth, GrpcHealth, healthService } from './health.ts';
import { statusOf } from './problem-status.ts';
import { Reflection, reflectionPaths } from './reflection.ts';
import { type CallContext, receiveMessage } from './request-message.ts';
import { WebCall } from './web-call.ts';
import { webProtocolOf } from './web-protocols.ts';

const noHeaders = {};

/** The largest request of health and reflection. */
const OWN_REQUEST_BYTES = { max: 4_096, setBy: 'health and reflection need no more' };

/** Serves operations over gRPC: translates between its messages and the pipeline. */
export class GrpcHandler {
	readonly health: GrpcHealth;
	readonly #parts: LastingParts;
	readonly #services: GrpcServices;
	readonly #reflection: Reflection;

	constructor(parts: LastingParts, lock: ContractsLock | undefined) {
		this.#parts = parts;
		this.#services = grpcServices(parts.fleet.contracts, lock, parts.limits);
		const { contracts, files } = this.#services;
		this.health = new GrpcHealth(parts.fleet, contracts, parts.limits);
		this.#reflection = new Reflection(
			[...contracts.keys(), healthService],
			[...files, describeHealth()],
		);
	}

	/** Returns `undefined` for a request that does not speak gRPC. */
	exchangeOf(request: RequestStream): GrpcExchange | undefined {
		const { ':method': method, 'content-type': type = '' } = request.headers;
		if (method !== 'POST' || !/^application\/grpc(?:\+proto)?(?:;|$)/.test(type)) return undefined;
		return new GrpcExchange(request, this.#parts.fleet.host.clock);
	}

	/** The paths of the methods of operations. */
	get paths(): readonly string[] {
		return [...this.#services.methods.keys()];
	}

	/** Responds to a gRPC call. Never rejects. */
	async serve(context: CallContext): Promise<void> {
		const { request } = context;
		const { fleet, limits } = this.#parts;
		const method = this.#services.methods.get(request.url);
		const timer = fleet.host.clock.setTimer(limits.requestTimeoutMs, () => {
			if (request.call.stream.readableEnded) return;
			const message = 'The request arrived too slowly.';
			this.#fail(context, new FlotillaError('FLOTILLA_REQUEST_TIMEOUT', message), method);
		});
		try {
			await (method === undefined ? this.#serveOwn(context) : this.#call(method, context));
		} catch (error) {
			this.#fail(context, error, method);
		} finally {
			timer.cancel();
		}
	}

	/**
	 * Responds to a call of one of its `paths` in Connect or gRPC-Web.
	 *
	 * @throws {FlotillaError} `FLOTILLA_CONTENT_TYPE_UNSUPPORTED`: the request speaks neither.
	 */
	async serveWeb(path: string, context: RequestContext): Promise<void> {
		const method = this.#services.methods.get(path) as GrpcMethod;
		context.route = path;
		const protocol = webProtocolOf(context.request.headers['content-type']);
		if (protocol === undefined) {
			unsupported(
				'The content type is neither that of Connect nor that of gRPC-Web. gRPC itself needs HTTP/2 on the port of a gateway.',
			);
		}
		const call = new WebCall(context, protocol, this.#parts);
		try {
			await this.#callFromWeb(method, call);
		} catch (error) {
			call.fail(this.#statusOf(error, context, method));
		}
	}

	#fail(context: CallContext, error: unknown, method: GrpcMethod | undefined): void {
		const { response } = context;
		if (response.writableEnded) return;
		response.writeHead(200, context.headerList());
		response.endWith(this.#statusOf(error, context, method));
	}

	#statusOf(error: unknown, context: AnyContext, method: GrpcMethod | undefined): GrpcStatus {
		const problem = context.recordProblem(error);
		// The status on the wire is 200 even now. Metrics and logs must show the failure, as for REST.
		if (!context.response.headersSent) context.status = problem.status;
		const code = isDeclaredError(error) ? method?.statuses.get(error.code) : undefined;
		if (code !== undefined) {
			const { message = problem.detail } = (problem.data ?? {}) as { readonly message?: unknown };
			return { code, message: String(message) };
		}
		const type = isDeclaredError(error) ? method?.errors.get(error.code) : undefined;
		const data = type && { type: type.type, value: wrapped(type, problem.data) };
		const { retryAfterMs } = isFlotillaError(error) ? error.details : {};
		// Clients recognise a missing method by the status 501.
		const shown = context.route === '' ? { ...problem, status: 501 } : problem;
		return statusOf(shown, data, retryAfterMs as number | undefined);
	}

	async #call(method: GrpcMethod, context: CallContext): Promise<void> {
		const { operation, request, response } = method;
		const { pipeline, bodies } = this.#parts;
		const exchange = context.request;
		context.route = exchange.url;
		const admission = await this.#admit(operation, context, exchange.call.timeoutMs());
		const { binaryBytes, decoding } = ofSender(method.bounds, context);
		const message = await receiveMessage(context, bodies, binaryBytes);
		const turn = pipeline.awaitTurnToParse(operation, admission, message);
		if (turn !== undefined) await turn;
		let input: unknown;
		try {
			input = inputOf(method, decodeMessage(request.type, message, decoding));
		} catch (error) {
			input = await pipeline.rejectInTurn(operation, admission, error);
		}
		if (!operation.streaming) {
			const result = await pipeline.invoke(operation, input, admission);
			return context.respond(200, noHeaders, messageOf(response, result));
		}
		const stream = await pipeline.stream(operation, input, admission);
		try {
			exchange.writeHead(200, context.headerList());
			exchange.call.begin();
			for await (const value of stream) {
				if (!(await this.#write(context, messageOf(response, value)))) break;
			}
		} finally {
			await stream.return();
		}
		exchange.end();
	}

	async #callFromWeb(method: GrpcMethod, call: WebCall): Promise<void> {
		const { operation, request, response } = method;
		const { pipeline } = this.#parts;
		const { context, protocol } = call;
		const admission = await this.#admit(
			operation,
			context,
			protocol.timeoutMs(context.request.headers),
		);
		const kind = operation.streaming ? 'streaming' : 'unary';
		if ((protocol.only ?? kind) !== kind)
			unsupported(`${protocol.contentType} cannot call a ${kind} method.`);
		const { json, binaryBytes, decoding } = ofSender(method.bounds, context);
		const bytes = await call.receive(protocol.isJson ? json.bytes : binaryBytes);
		await pipeline.awaitTurnToParse(operation, admission, bytes);
		let input: unknown;
		try {
			const message = protocol.isJson
				? messageOfJson(request.type, parseStrictJson(bytes, json), decoding)
				: decodeMessage(request.type, bytes, decoding);
			input = inputOf(method, message);
		} catch (error) {
			input = await pipeline.rejectInTurn(operation, admission, error);
		}
		const encode = protocol.isJson ? jsonOf : messageOf;
		if (!operation.streaming)
			return call.respond(encode(response, await pipeline.invoke(operation, input, admission)));
		const stream = await pipeline.stream(operation, input, admission);
		try {
			call.begin();
			for await (const value of stream) {
				if (!(await call.send(encode(response, value)))) break;
			}
		} finally {
			await stream.return();
		}
		call.end();
	}

	#admit(
		operation: Operation,
		context: AnyContext,
		timeoutMs: number | undefined,
	): Promise<Admission> {
		context.operation = operation;
		reportDeprecation(operation, context.response);
		const { prefer, 'idempotency-key': key } = context.request.headers;
		const idempotencyKey = recordsResults(operation) ? idempotencyKeyOf(key as string) : undefined;
		const waitMs = preferredWaitMs(prefer as string | undefined);
		const request = context.gatewayRequest({ idempotencyKey, timeoutMs, waitMs });
		return this.#parts.pipeline.admit(operation, request);
	}

	/** Serves health checks and reflection. */
	async #serveOwn(context: CallContext): Promise<void> {
		const exchange = context.request;
		const { url: path, call } = exchange;
		const isHealth = path === `/${healthService}/Check` || path === `/${healthService}/Watch`;
		if (!isHealth && !reflectionPaths.includes(path)) {
			throw new FlotillaError('FLOTILLA_ROUTE_UNKNOWN', 'The gateway has no method of this name.');
		}
		context.route = path;
		context.quiet = true;
		exchange.writeHead(200, context.headerList());
		if (isHealth) {
			const message = await receiveMessage(context, this.#parts.bodies, OWN_REQUEST_BYTES);
			if (path.endsWith('/Check'))
				return context.respond(200, noHeaders, await this.health.check(message));
			await this.health.watch(message, context.gatewayRequest(), (status) => call.send(status));
		} else {
			for await (const message of call.messages(OWN_REQUEST_BYTES.max)) {
				if (!(await this.#write(context, this.#reflection.respond(message)))) break;
			}
		}
		exchange.end();
	}

	/** Whether the client takes more. */
	async #write({ response: { call }, unsent }: CallContext, message: Uint8Array): Promise<boolean> {
		const { fleet, limits } = this.#parts;
		if (!call.begin()) return false;
		return call.send(message) || unsent.drained(fleet.host.clock, limits.stallTimeoutMs);
	}
}

function inputOf({ operation, request }: GrpcMethod, message: unknown): unknown {
	if (operation.input === undefined) return undefined;
	const input = unwrapped(request, message);
	// A `google.protobuf.Value` takes any fields.
	rejectUnknownFields(operation, input);
	return input;
}

function messageOf(type: SchemaMessage, value: unknown): Uint8Array {
	return encodeMessage(type.type, wrapped(type, value));
}

function jsonOf(type: SchemaMessage, value: unknown): Uint8Array {
	return Buffer.from(JSON.stringify(wrapped(type, value)));
}

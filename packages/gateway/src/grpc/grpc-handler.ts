import { unsupported } from '@flotilla/http';
import {
	connectTimeoutMs,
	FRAME_HEAD_BYTES,
	type GrpcCall,
	type GrpcStatus,
} from '@flotilla/http/grpc';
import { decodeMessage, encodeMessage, messageOfJson } from '@flotilla/http/protobuf';
import { FlotillaError, isDeclaredError, isFlotillaError } from 'flotilla';
import type { ContractsLock, Operation } from 'flotilla/gateway';
import type { LastingParts } from '../handler-parts.ts';
import { idempotencyKeyOf } from '../idempotency-key.ts';
import { type Admission, recordsResults } from '../pipeline/operation-pipeline.ts';
import { preferredWaitMs } from '../prefer.ts';
import type { HttpRequest, RequestContext } from '../request-context.ts';
import { checkContent } from '../request-head.ts';
import { rejectUnknownFields } from '../request-input.ts';
import { parseStrictJson } from '../strict-json.ts';
import type { SchemaMessage } from './contract-messages.ts';
import { type GrpcMethod, type GrpcServices, grpcServices } from './grpc-methods.ts';
import { describeHealth, GrpcHealth, healthService } from './health.ts';
import { statusOf } from './problem-status.ts';
import { Reflection, reflectionPaths } from './reflection.ts';
import { endWithJson, grpcCallOf, rejectWithJson } from './responses.ts';

/** The largest request of health and reflection. */
const OWN_REQUEST_BYTES = 4_096;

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

	/** Whether a request speaks gRPC, or calls one of its methods with JSON as Connect does. */
	takes({ httpVersionMajor, method, headers, url = '' }: HttpRequest): boolean {
		const { 'content-type': type = '' } = headers;
		if (method !== 'POST') return false;
		if (httpVersionMajor === 2 && /^application\/grpc(?:\+proto)?(?:;|$)/.test(type)) return true;
		return this.#services.methods.has(url) && /^application\/json(?:;|$)/.test(type);
	}

	/** Responds to a request. Never rejects. */
	async serve(context: RequestContext): Promise<void> {
		const { url: path = '', headers } = context.request;
		const method = this.#services.methods.get(path);
		const isJson = headers['content-type']?.startsWith('application/json');
		const call = isJson ? undefined : grpcCallOf(context);
		try {
			if (method !== undefined) {
				context.route = path;
				await (call ? this.#call(method, context, call) : this.#callWithJson(method, context));
			} else if (!(call && (await this.#serveOwn(path, context, call)))) {
				const message = 'The gateway has no method of this name.';
				throw new FlotillaError('FLOTILLA_ROUTE_UNKNOWN', message);
			}
			call?.end();
		} catch (error) {
			const status = this.#statusOf(error, context, method);
			if (call) call.end(status);
			else rejectWithJson(context, status);
		}
	}

	#statusOf(error: unknown, context: RequestContext, method: GrpcMethod | undefined): GrpcStatus {
		const problem = context.recordProblem(error);
		// The status on the wire is 200 even now. Metrics and logs must show the failure, as for REST.
		if (!context.response.headersSent) context.status = problem.status;
		const type = isDeclaredError(error) ? method?.errors.get(error.code) : undefined;
		const data = type && { type: type.type, value: wrapped(type, problem.data) };
		const { retryAfterMs } = isFlotillaError(error) ? error.details : {};
		// Clients recognise a missing method by the status 501.
		const shown = context.route === '' ? { ...problem, status: 501 } : problem;
		return statusOf(shown, data, retryAfterMs as number | undefined);
	}

	async #call(method: GrpcMethod, context: RequestContext, call: GrpcCall): Promise<void> {
		const { operation, request, response, largestRequest: size } = method;
		const { pipeline } = this.#parts;
		const admission = await this.#admit(operation, context, call.timeoutMs());
		const body = await this.#parts.bodies.receive(context, size.bytes + FRAME_HEAD_BYTES);
		const { message } = call.onlyMessage(body, size.bytes);
		const input = inputOf(method, decodeMessage(request.type, message, size));
		if (!operation.streaming) {
			const result = messageOf(response, await pipeline.invoke(operation, input, admission));
			context.holdResult(result.length);
			call.send(result);
			return;
		}
		const stream = await pipeline.stream(operation, input, admission);
		call.begin();
		try {
			for await (const value of stream) {
				if (!(await this.#write(context, call, messageOf(response, value)))) return;
			}
		} finally {
			await stream.return();
		}
	}

	async #callWithJson(method: GrpcMethod, context: RequestContext): Promise<void> {
		const { operation, request, response, largestRequest: size } = method;
		const timeoutMs = connectTimeoutMs(
			context.request.headers['connect-timeout-ms'] as string | undefined,
		);
		const admission = await this.#admit(operation, context, timeoutMs);
		if (operation.streaming) unsupported('A streaming result needs gRPC.');
		checkContent(context.request);
		const body = await this.#parts.bodies.receive(
			context,
			Math.min(size.bytes, this.#parts.limits.bodyBytes),
		);
		const input = inputOf(method, messageOfJson(request.type, parseStrictJson(body, size), size));
		const reply = await this.#parts.pipeline.invoke(operation, input, admission);
		endWithJson(context, wrapped(response, reply));
	}

	#admit(
		operation: Operation,
		context: RequestContext,
		timeoutMs: number | undefined,
	): Promise<Admission> {
		context.operation = operation;
		const { prefer, 'idempotency-key': key } = context.request.headers;
		const idempotencyKey = recordsResults(operation) ? idempotencyKeyOf(key as string) : undefined;
		const waitMs = preferredWaitMs(prefer as string | undefined);
		const request = context.gatewayRequest({ idempotencyKey, timeoutMs, waitMs });
		return this.#parts.pipeline.admit(operation, request);
	}

	/** Serves health checks and reflection. Returns false when the path is neither. */
	async #serveOwn(path: string, context: RequestContext, call: GrpcCall): Promise<boolean> {
		const isHealth = path === `/${healthService}/Check` || path === `/${healthService}/Watch`;
		if (!isHealth && !reflectionPaths.includes(path)) return false;
		context.route = path;
		context.quiet = true;
		if (isHealth) {
			const body = await this.#parts.bodies.receive(context, OWN_REQUEST_BYTES + FRAME_HEAD_BYTES);
			const { message } = call.onlyMessage(body, OWN_REQUEST_BYTES);
			if (path.endsWith('/Check')) call.send(await this.health.check(message));
			else
				await this.health.watch(message, context.gatewayRequest(), (status) => call.send(status));
			return true;
		}
		for await (const message of call.messages(OWN_REQUEST_BYTES)) {
			if (!(await this.#write(context, call, this.#reflection.respond(message)))) break;
		}
		return true;
	}

	/** Whether the client takes more. */
	async #write(context: RequestContext, call: GrpcCall, message: Uint8Array): Promise<boolean> {
		const { fleet, limits } = this.#parts;
		if (!call.begin()) return false;
		return call.send(message) || context.unsent.drained(fleet.host.clock, limits.stallTimeoutMs);
	}
}

function inputOf({ operation, request }: GrpcMethod, message: unknown): unknown {
	if (operation.input === undefined) return undefined;
	const input = request.isWrapped
		? (message as { readonly value?: unknown } | null)?.value
		: message;
	// A `google.protobuf.Value` takes any fields.
	rejectUnknownFields(operation, input);
	return input;
}

function messageOf(type: SchemaMessage, value: unknown): Uint8Array {
	return encodeMessage(type.type, wrapped(type, value));
}

function wrapped({ isWrapped }: SchemaMessage, value: unknown): unknown {
	return isWrapped ? { value } : (value ?? {});
}

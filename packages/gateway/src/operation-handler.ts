import { hasBody, traversalOf } from '@flotilla/http';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { FlotillaError } from 'flotilla';
import { successStatus } from 'flotilla/gateway';
import { type BodySize, largestBody } from './body-size.ts';
import { reportDeprecation } from './deprecation.ts';
import { eventText, writeEvents } from './event-stream.ts';
import type { HandlerParts } from './handler-parts.ts';
import { idempotencyKeyOf } from './idempotency-key.ts';
import { OperationCookie } from './operation-cookie.ts';
import { type Admission, recordsResults } from './pipeline/operation-pipeline.ts';
import { preferredWaitMs } from './prefer.ts';
import { problemOf } from './problem.ts';
import { parseQuery } from './query-string.ts';
import { rateHeaders } from './rates/rates.ts';
import type { RequestContext } from './request-context.ts';
import { checkContent } from './request-head.ts';
import { entityTag } from './responses/entity-tag.ts';
import { type Transform, transformed } from './responses/transform.ts';
import { checkResumption, resumableText } from './resumption.ts';
import type { Route } from './routes.ts';
import { parseStrictJson } from './strict-json.ts';

/** Serves one operation as REST: translates between HTTP and the pipeline. */
export class OperationHandler {
	readonly #route: Route;
	readonly #parts: HandlerParts;
	readonly #largestBody: BodySize;
	/** `undefined` for an operation without a cookie. */
	readonly #cookie: OperationCookie | undefined;
	readonly #transform: Transform | undefined;

	constructor(route: Route, parts: HandlerParts) {
		const { limits, crossOrigin, transforms } = parts;
		checkResumption(route);
		this.#route = route;
		this.#parts = parts;
		this.#largestBody = largestBody(route.operation.input?.json, limits);
		this.#cookie = OperationCookie.of(route, crossOrigin);
		this.#transform = transforms.find(({ address }) => address === route.operation.address);
	}

	/** Admits the request and checks its content type, before the body is read. */
	async admit(context: RequestContext, { params }: FastifyRequest): Promise<void> {
		const { operation, http } = this.#route;
		const { request } = context;
		context.route = http.path;
		for (const field of http.pathFields) {
			if ((params as Readonly<Record<string, string>>)[field] === '') {
				throw new FlotillaError('FLOTILLA_ROUTE_UNKNOWN', 'The path has an empty segment.');
			}
		}
		const traversal = traversalOf(request.url ?? '');
		if (traversal !== undefined) throw new FlotillaError('FLOTILLA_REQUEST_MALFORMED', traversal);
		reportDeprecation(operation, context.response);
		context.operation = operation;
		this.#cookie?.rejectForged(request);
		context.bodyBytes = this.#largestBody.bytes;
		const gatewayRequest = context.gatewayRequest(this.#preferencesOf(context));
		context.admission = await this.#parts.pipeline.admit(operation, gatewayRequest);
		if (hasBody(request)) checkContent(request);
	}

	#preferencesOf({ request }: RequestContext) {
		const { operation, http } = this.#route;
		const { prefer, 'idempotency-key': key } = request.headers;
		return {
			idempotencyKey: recordsResults(operation) ? idempotencyKeyOf(key as string) : undefined,
			waitMs: http.awaitOutcome && preferredWaitMs(prefer as string | undefined),
		};
	}

	/** Calls the operation and sends the response. */
	async serve(
		context: RequestContext,
		request: FastifyRequest,
		reply: FastifyReply,
	): Promise<void> {
		const { operation } = this.#route;
		const admission = context.admission as Admission;
		if (context.rates !== undefined) reply.headers(rateHeaders(context.rates));
		const input = this.#inputOf(context, request);
		if (operation.kind === 'command' || admission.principal !== undefined) {
			reply.header('cache-control', 'no-store');
		}
		if (operation.streaming) return this.#stream(context, input, admission, reply);
		const response = await this.#parts.pipeline.invoke(operation, input, admission);
		const { waitMs } = admission.request;
		if (waitMs !== undefined && !admission.hasExpired) {
			reply.header('preference-applied', `wait=${waitMs / 1_000}`);
		}
		if (context.isReplay) reply.header('idempotency-replayed', 'true');
		await this.#respond(response, context, reply);
	}

	#inputOf(context: RequestContext, request: FastifyRequest): unknown {
		const { url = '' } = context.request;
		const mark = url.indexOf('?');
		const query = parseQuery(mark < 0 ? '' : url.slice(mark + 1), this.#parts.limits.queryLength);
		const bytes = request.body as Uint8Array | undefined;
		return this.#route.input.read({
			path: request.params as Readonly<Record<string, string>>,
			query,
			body: bytes?.length ? parseStrictJson(bytes, this.#largestBody) : undefined,
			ifMatch: context.request.headers['if-match'],
			lastEventId: context.request.headers['last-event-id'] as string | undefined,
			cookie: this.#cookie?.read(context.request),
		});
	}

	async #respond(response: unknown, context: RequestContext, reply: FastifyReply): Promise<void> {
		const { operation, http } = this.#route;
		const hasBody = context.isReplay ? response !== undefined : operation.output !== undefined;
		// When the result was recorded, the contract may have had another output.
		const isOther = hasBody !== (operation.output !== undefined);
		reply.code(isOther ? (hasBody ? 200 : 204) : successStatus(operation, http));
		const tags = entityTag(http, response);
		let body = this.#cookie === undefined ? response : this.#cookie.move(response, reply);
		if (!hasBody) return void reply.send();
		if (this.#transform !== undefined) body = await this.#inNewForm(this.#transform, body, context);
		const json = JSON.stringify(body) ?? 'null';
		if (http.method === 'GET') {
			const mayDiffer = this.#versionMayDiffer(context);
			return this.#parts.responses.send(reply, json, { tag: tags.etag, mayDiffer });
		}
		// Commands return secrets beside their input, which the size of a compressed body would reveal (BREACH).
		reply.headers(tags).type('application/json').send(json);
	}

	/** Whether the client may have another body of the same version: in an earlier form, or from its time as a guest. */
	#versionMayDiffer({ admission }: RequestContext): boolean {
		if (this.#transform !== undefined) return true;
		return this.#route.operation.auth === 'public' && admission?.principal !== undefined;
	}

	async #inNewForm(
		transform: Transform,
		response: unknown,
		context: RequestContext,
	): Promise<unknown> {
		const { operation } = this.#route;
		const { admission, id: requestId } = context;
		try {
			return await transformed(transform, response, { principal: admission?.principal, requestId });
		} catch (cause) {
			context.hiddenCause = cause;
			const effect = operation.kind === 'command' ? 'done' : 'none';
			const message = `The transform of ${operation.address} failed.`;
			throw new FlotillaError('FLOTILLA_HANDLER_FAILED', message, { effect, cause });
		}
	}

	async #stream(
		context: RequestContext,
		input: unknown,
		admission: Admission,
		reply: FastifyReply,
	): Promise<void> {
		const { operation } = this.#route;
		if (context.request.method === 'HEAD') {
			reply.type('text/event-stream').send();
			return;
		}
		const stream = await this.#parts.pipeline.stream(operation, input, admission);
		reply.hijack();
		await writeEvents(stream, context, this.#parts, {
			ofValue: (value) => resumableText(value, this.#route.http.resumeField),
			ofError: (error) => {
				const problem = problemOf(error, context.id, operation);
				context.problemCode = problem.code;
				return eventText(problem, 'problem');
			},
			end: '',
		});
	}
}

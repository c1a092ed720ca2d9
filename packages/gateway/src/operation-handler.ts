import { hasBody, traversalOf } from '@flotilla/http';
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
import type { RequestContext, ResponseHeaders } from './request-context.ts';
import { checkContent } from './request-head.ts';
import { entityTag } from './responses/entity-tag.ts';
import { jsonType } from './responses/json-responses.ts';
import { type Transform, transformed } from './responses/transform.ts';
import { checkResumption, resumableText } from './resumption.ts';
import type { PathFields } from './route-table.ts';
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

	/** Admits a request, reads its body, calls the operation and sends the response. */
	async serve(context: RequestContext, fields: PathFields): Promise<void> {
		const { operation } = this.#route;
		const { pipeline, bodies } = this.#parts;
		const { request, response } = context;
		this.#checkHead(context, fields);
		const gatewayRequest = context.gatewayRequest(this.#preferencesOf(context));
		const admission = await pipeline.admit(operation, gatewayRequest);
		context.admission = admission;
		let body: Buffer | undefined;
		if (hasBody(request)) {
			checkContent(request);
			body = await bodies.receive(context, this.#largestBody.bytes);
			const turn = pipeline.awaitTurnToParse(operation, admission, body);
			if (turn !== undefined) await turn;
		}
		const input = this.#inputOf(context, fields, body);
		if (operation.streaming) return this.#stream(context, input, admission);
		const result = await pipeline.invoke(operation, input, admission);
		let shown = this.#cookie === undefined ? result : this.#cookie.move(result, response);
		if (this.#transform !== undefined && this.#hasOutput(context, result)) {
			shown = await this.#inNewForm(this.#transform, shown, context);
		}
		return this.#respond(context, result, shown);
	}

	#checkHead(context: RequestContext, fields: PathFields): void {
		const { operation, http } = this.#route;
		const { request } = context;
		context.route = http.path;
		for (const field of http.pathFields) {
			if (fields[field] === '') {
				throw new FlotillaError('FLOTILLA_ROUTE_UNKNOWN', 'The path has an empty segment.');
			}
		}
		const traversal = traversalOf(request.url ?? '');
		if (traversal !== undefined) throw new FlotillaError('FLOTILLA_REQUEST_MALFORMED', traversal);
		reportDeprecation(operation, context.response);
		context.operation = operation;
		this.#cookie?.rejectForged(request);
	}

	#preferencesOf({ request }: RequestContext) {
		const { operation, http } = this.#route;
		const { prefer, 'idempotency-key': key } = request.headers;
		return {
			idempotencyKey: recordsResults(operation) ? idempotencyKeyOf(key as string) : undefined,
			waitMs: http.awaitOutcome && preferredWaitMs(prefer as string | undefined),
		};
	}

	#inputOf(context: RequestContext, path: PathFields, bytes: Buffer | undefined): unknown {
		const { url = '' } = context.request;
		const mark = url.indexOf('?');
		const query = parseQuery(mark < 0 ? '' : url.slice(mark + 1), this.#parts.limits.queryLength);
		return this.#route.input.read({
			path,
			query,
			body: bytes?.length ? parseStrictJson(bytes, this.#largestBody) : undefined,
			ifMatch: context.request.headers['if-match'],
			lastEventId: context.request.headers['last-event-id'] as string | undefined,
			cookie: this.#cookie?.read(context.request),
		});
	}

	/** When a result was recorded, the contract may have had another output. */
	#hasOutput({ isReplay }: RequestContext, result: unknown): boolean {
		return isReplay ? result !== undefined : this.#route.operation.output !== undefined;
	}

	/** @param shown The result without its cookie, and in the form of its transform. */
	#respond(context: RequestContext, result: unknown, shown: unknown): Promise<void> | void {
		const { operation, http } = this.#route;
		const hasOutput = this.#hasOutput(context, result);
		const isOther = hasOutput !== (operation.output !== undefined);
		const status = isOther ? (hasOutput ? 200 : 204) : successStatus(operation, http);
		const headers = this.#headersOf(context.admission as Admission);
		if (!hasOutput) return context.respond(status, headers);
		headers['content-type'] = jsonType;
		const json = JSON.stringify(shown) ?? 'null';
		const { etag: tag } = entityTag(http, result);
		if (http.method === 'GET') {
			const mayDiffer = this.#versionMayDiffer(context);
			return this.#parts.responses.send(context, json, { status, headers, tag, mayDiffer });
		}
		if (tag !== undefined) headers.etag = tag;
		// Commands return secrets beside their input, which the size of a compressed body would reveal (BREACH).
		context.respond(status, headers, json);
	}

	#headersOf({ principal, hasExpired, request: { waitMs } }: Admission): ResponseHeaders {
		const headers: ResponseHeaders = {};
		if (this.#route.operation.kind === 'command' || principal !== undefined) {
			headers['cache-control'] = 'no-store';
		}
		if (waitMs !== undefined && !hasExpired)
			headers['preference-applied'] = `wait=${waitMs / 1_000}`;
		return headers;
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

	async #stream(context: RequestContext, input: unknown, admission: Admission): Promise<void> {
		const { operation } = this.#route;
		if (context.request.method === 'HEAD') {
			context.respond(200, { ...this.#headersOf(admission), 'content-type': 'text/event-stream' });
			return;
		}
		const stream = await this.#parts.pipeline.stream(operation, input, admission);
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

import { hasBody, malformed, traversalOf } from '@flotilla/http';
import { FlotillaError } from 'flotilla';
import { type BodyBounds, type BySender, largestBody, ofSender } from './body-size.ts';
import { rejectForged } from './cross-origin.ts';
import { reportDeprecation } from './deprecation.ts';
import { writeEvents } from './event-stream.ts';
import type { FileRoutes } from './files/file-routes.ts';
import { parseForm } from './form-body.ts';
import type { HandlerParts } from './handler-parts.ts';
import { idempotencyKeyOf } from './idempotency-key.ts';
import { OperationCookie } from './operation-cookie.ts';
import { type Admission, recordsResults } from './pipeline/operation-pipeline.ts';
import { preferredWaitMs } from './prefer.ts';
import { problemOf } from './problem.ts';
import { parseQuery, type Query } from './query-string.ts';
import { throwInvalidOptions } from './rejections.ts';
import type { RequestContext, ResponseHeaders } from './request-context.ts';
import { checkContent } from './request-head.ts';
import type { RequestParts } from './request-input.ts';
import { BoundOutput } from './responses/bound-output.ts';
import { entityTag } from './responses/entity-tag.ts';
import { wantsContractForm } from './responses/error-format.ts';
import { jsonType } from './responses/json-responses.ts';
import { type Transform, transformed } from './responses/transform.ts';
import { checkResumption, resumableText } from './resumption.ts';
import type { PathFields } from './route-table.ts';
import { type Route, spellingTestOf } from './routes.ts';
import { markRounded, parseStrictJson } from './strict-json.ts';

/** Serves one operation as REST: translates between HTTP and the pipeline. */
export class OperationHandler {
	readonly #route: Route;
	readonly #parts: HandlerParts;
	readonly #largestBody: BySender<BodyBounds>;
	/** `undefined` for an operation without a cookie. */
	readonly #cookie: OperationCookie | undefined;
	readonly #transform: Transform | undefined;
	readonly #output: BoundOutput | undefined;
	/** The request headers on which its responses depend; `''` for none. */
	readonly #vary: string;
	/** Set if a segment has more than a field, as in `{id}:cancel`. */
	readonly #isSpelledLiterally: ((url: string) => boolean) | undefined;

	/** Present if the operation takes or returns a file. */
	readonly #files: FileRoutes | undefined;

	constructor(route: Route, parts: HandlerParts, files?: FileRoutes) {
		this.#files = files;
		const { limits, crossOrigin, transforms } = parts;
		checkResumption(route);
		this.#route = route;
		this.#parts = parts;
		const { operation, http } = route;
		// The schema does not bound fields that are ignored, nor the heads of the parts of a form.
		const isUnbounded = http.shape.unknownFields === 'ignore' || http.acceptsForms;
		this.#largestBody = largestBody(isUnbounded ? {} : operation.input?.json, limits);
		this.#output = BoundOutput.of(route);
		// An app may allow caches to keep a response, which must not reach another caller.
		const ofCaller = this.#output?.sets('cache-control')
			? [...parts.tokens.callerHeaderNames, 'x-api-key', 'cookie']
			: [];
		this.#vary = [
			...ofCaller,
			...http.headerNames.values(),
			http.versionHeader?.[0],
			this.#output && 'accept',
		]
			.filter(Boolean)
			.join(', ');
		this.#isSpelledLiterally = /:|[^/]\{|\}[^/]/.test(http.path)
			? spellingTestOf(http.path)
			: undefined;
		this.#cookie = OperationCookie.of(route, crossOrigin);
		this.#transform = transforms.find(({ address }) => address === operation.address);
		if (this.#transform !== undefined && operation.files?.download)
			throwInvalidOptions(`${operation.address} returns a file, which no transform can change`);
	}

	/** Admits a request, reads its body, calls the operation and sends the response. */
	async serve(context: RequestContext, fields: PathFields): Promise<void> {
		const { operation, http } = this.#route;
		const { pipeline, bodies } = this.#parts;
		const { request, response } = context;
		this.#checkHead(context, fields);
		const gatewayRequest = context.gatewayRequest(this.#callOptionsOf(context));
		const admission = await pipeline.admit(operation, gatewayRequest);
		context.admission = admission;
		const upload = this.#files?.formOf(this.#route, context);
		const type = hasBody(request) && !upload ? checkContent(request, http.acceptsForms) : undefined;
		const body =
			type && (await bodies.receive(context, ofSender(this.#largestBody, context).bytes));
		const turn = body && pipeline.awaitTurnToParse(operation, admission, body);
		if (turn !== undefined) await turn;
		let input: unknown;
		try {
			const form = body && type === 'form' && { form: await this.#formOf(context, body) };
			input = this.#inputOf(context, fields, upload ? await upload.receive() : form || body);
		} catch (error) {
			const rejected = pipeline.rejectInTurn(operation, admission, error);
			input = await (upload?.discardingOnFailure(rejected, 'any') ?? rejected);
		}
		if (operation.streaming) return this.#stream(context, input, admission);
		const called = pipeline.invoke(operation, input, admission);
		const result = await (upload?.discardingOnFailure(called, 'without effect') ?? called);
		if (operation.files?.download)
			return this.#files?.respondWithResult(context, result, this.#headersOf(admission));
		let shown = this.#cookie === undefined ? result : this.#cookie.move(result, response);
		if (this.#transform !== undefined && this.#hasOutput(context, result)) {
			shown = await this.#applyTransform(this.#transform, shown, context);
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
		if (traversal !== undefined) malformed(traversal);
		if (this.#isSpelledLiterally !== undefined) {
			// The router decodes a path before it matches it, so the id `7%3Acancel` would reach `{id}:cancel`.
			if (!this.#isSpelledLiterally(request.url ?? ''))
				malformed('The path is ambiguous: it percent-encodes a fixed part of its route.');
			rejectDotFields(fields);
		}
		if (request.method === 'HEAD' && operation.kind === 'command') {
			const message = `${operation.address} is a command, which HEAD does not run.`;
			throw new FlotillaError('FLOTILLA_METHOD_NOT_ALLOWED', message, {
				details: { allow: 'GET' },
			});
		}
		reportDeprecation(operation, context.response);
		context.operation = operation;
		this.#cookie?.rejectForged(request);
		// A form on another site could sign a browser in to an attacker's account (login CSRF).
		if (this.#output?.sets('set-cookie') && http.method !== 'GET')
			rejectForged(request, operation.address, this.#parts.crossOrigin);
	}

	#callOptionsOf({ request }: RequestContext) {
		const { operation, http, keyHeader } = this.#route;
		const { prefer, [keyHeader]: key = request.headers['idempotency-key'] } = request.headers;
		return {
			idempotencyKey: recordsResults(operation) ? idempotencyKeyOf(key as string) : undefined,
			waitMs: http.awaitOutcome && preferredWaitMs(prefer as string | undefined),
		};
	}

	#formOf(context: RequestContext, body: Buffer): Promise<Query> {
		const { entries } = ofSender(this.#largestBody, context);
		return parseForm(body, context.request.headers['content-type'] ?? '', entries);
	}

	#inputOf(
		context: RequestContext,
		path: PathFields,
		body: Buffer | Partial<RequestParts> | undefined,
	): unknown {
		const { url = '', headers } = context.request;
		const mark = url.indexOf('?');
		const query = parseQuery(mark < 0 ? '' : url.slice(mark + 1), this.#parts.limits.queryLength);
		const isJson = Buffer.isBuffer(body);
		const replace = this.#route.http.shape.unknownFields === 'ignore' ? markRounded : undefined;
		return this.#route.input.read({
			path,
			query,
			body:
				isJson && body.length > 0
					? parseStrictJson(body, ofSender(this.#largestBody, context), replace)
					: undefined,
			...(!isJson && body),
			headers,
			cookie: this.#cookie?.read(context.request),
		});
	}

	/** A replayed result may come from an older contract, so the result decides, not the current contract. */
	#hasOutput({ isReplay }: RequestContext, result: unknown): boolean {
		return isReplay ? result !== undefined : this.#route.operation.output !== undefined;
	}

	/** @param shown The result without its cookie, and in the form of its transform. */
	#respond(context: RequestContext, result: unknown, shown: unknown): Promise<void> | void {
		const { operation, http } = this.#route;
		const hasOutput = this.#hasOutput(context, result);
		const isOfOldContract = hasOutput !== (operation.output !== undefined);
		const status = isOfOldContract ? (hasOutput ? 200 : 204) : http.status;
		const headers = this.#headersOf(context.admission as Admission);
		if (!hasOutput) return context.respond(status, headers);
		const { etag } = entityTag(http, result);
		if (etag !== undefined) headers.etag = etag;
		if (this.#output === undefined) return this.#sendJson(context, shown, { status, headers });
		const bound = divided(this.#output, shown, context);
		for (const cookie of bound.cookies) context.response.appendHeader('set-cookie', cookie);
		Object.assign(headers, bound.headers);
		// A shared cache would give the cookie to the next guest.
		if (bound.cookies.length > 0) headers['cache-control'] = 'no-store';
		if (bound.body === undefined) return context.respond(bound.status, headers);
		return this.#sendJson(context, bound.body, { status: bound.status, headers });
	}

	#sendJson(
		context: RequestContext,
		body: unknown,
		{ status, headers }: { readonly status: number; readonly headers: ResponseHeaders },
	): Promise<void> | void {
		const { operation, http } = this.#route;
		const { responses } = this.#parts;
		headers['content-type'] = jsonType;
		const json = JSON.stringify(body) ?? 'null';
		if (operation.kind === 'query') {
			if (http.method !== 'GET' || status >= 300)
				return responses.sendUntagged(context, json, { status, headers });
			const mayDiffer = this.#versionMayDiffer(context);
			return responses.send(context, json, { status, headers, tag: headers.etag, mayDiffer });
		}
		// Commands return secrets beside their input, which the size of a compressed body would reveal (BREACH).
		context.respond(status, headers, json);
	}

	#headersOf({ principal, hasExpired, request: { waitMs } }: Admission): ResponseHeaders {
		const headers: ResponseHeaders = {};
		if (this.#route.operation.kind === 'command' || principal !== undefined) {
			headers['cache-control'] = 'no-store';
		}
		if (this.#vary !== '') headers.vary = this.#vary;
		if (waitMs !== undefined && !hasExpired)
			headers['preference-applied'] = `wait=${waitMs / 1_000}`;
		return headers;
	}

	/** Whether a cached body with the same version may differ from this one: by a transform or a header, or because it was fetched without a token. */
	#versionMayDiffer({ admission }: RequestContext): boolean {
		// A service that sets the tag itself decides when a body has changed.
		if (this.#output?.sets('etag')) return false;
		if (this.#transform !== undefined || this.#vary !== '') return true;
		return this.#route.operation.auth === 'public' && admission?.principal !== undefined;
	}

	async #applyTransform(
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
				const { body } = context.errors.responseOf(problem, context.request, operation);
				return `event: problem\ndata: ${body.replaceAll(/\r\n?|\n/g, '\ndata: ')}\n\n`;
			},
			end: '',
		});
	}
}

/** A field can be `..` although its segment is not, as in `..:cancel`. */
function rejectDotFields(fields: PathFields): void {
	for (const value of Object.values(fields)) {
		const traversal = traversalOf(`/${encodeURIComponent(value)}`);
		if (traversal !== undefined) malformed(traversal);
	}
}

function divided(output: BoundOutput, result: unknown, context: RequestContext) {
	try {
		return output.divide(result, wantsContractForm(context.request));
	} catch (error) {
		context.hiddenCause = error;
		throw error;
	}
}

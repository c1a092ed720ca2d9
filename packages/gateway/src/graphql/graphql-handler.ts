import type { IncomingMessage } from 'node:http';
import { FlotillaError, isFlotillaError } from 'flotilla';
import {
	createSourceEventStream,
	type ExecutionArgs,
	type ExecutionResult,
	execute,
	executeSubscriptionEvent,
	GraphQLError,
	type GraphQLSchema,
	getOperationAST,
	locatedError,
	mapSourceToResponseEvent,
	OperationTypeNode,
	validateSubscriptionArgs,
} from 'graphql';
import { eventText, writeEvents } from '../event-stream.ts';
import type { LastingParts } from '../handler-parts.ts';
import { idempotencyKeyOf } from '../idempotency-key.ts';
import { fixedLimits } from '../limits.ts';
import { graphqlPath } from '../own-routes.ts';
import { preferredWaitMs } from '../prefer.ts';
import { isBug, problemOf } from '../problem.ts';
import { parseQuery } from '../query-string.ts';
import type { RequestContext } from '../request-context.ts';
import { checkContent } from '../request-head.ts';
import { parseStrictJson } from '../strict-json.ts';
import { Documents } from './documents.ts';
import {
	type GraphqlRequest,
	requestOfBody,
	requestOfQuery,
	responseTypeFor,
} from './graphql-request.ts';
import { rejectCopies } from './query-size.ts';
import { RequestCalls } from './request-calls.ts';
import { countFields } from './response-size.ts';

type Responses = AsyncGenerator<ExecutionResult>;

/** Serves GraphQL over HTTP: translates between its documents and the pipeline. */
export class GraphqlHandler {
	readonly #parts: LastingParts;
	readonly #schema: GraphQLSchema;
	readonly #documents: Documents;

	constructor(parts: LastingParts, schema: GraphQLSchema) {
		this.#parts = parts;
		this.#schema = schema;
		countFields(schema);
		this.#documents = new Documents(schema);
	}

	/** Runs the document of a request and sends the response. */
	async serve(context: RequestContext): Promise<void> {
		const { request, response } = context;
		const { pipeline, bodies, limits, responses } = this.#parts;
		context.route = graphqlPath;
		if (isBrowser(request)) return context.respond(303, { location: 'docs/#graphql' });
		const isPost = request.method === 'POST';
		if (isPost) checkContent(request);
		// Introspection and wrong documents call no operation, and cost more than most calls.
		await pipeline.prepay(context.gatewayRequest());
		const body = isPost ? await bodies.receive(request, response, limits.bodyBytes) : undefined;
		const { result, isQuery } = await this.#run(context, this.#read(context, body));
		if (Symbol.asyncIterator in result) return this.#stream(context, result);
		const type = responseTypeFor(request.headers.accept);
		// Clients of the older media type expect errors of the document with the status 200.
		const isRejected = !('data' in result) && type === 'application/graphql-response+json';
		const status = isRejected ? 400 : 200;
		const headers = { 'content-type': `${type}; charset=utf-8`, 'cache-control': 'no-store' };
		const json = JSON.stringify(this.#shown(result, context));
		// Mutations return secrets beside their input, which the size of a compressed body would reveal (BREACH).
		if (isQuery) await responses.sendUntagged(context, json, { status, headers });
		else context.respond(status, headers, json);
	}

	#read({ request: { url = '' } }: RequestContext, body: Buffer | undefined) {
		const { limits } = this.#parts;
		const parseJson = (bytes: Uint8Array): unknown =>
			parseStrictJson(bytes, { entries: limits.jsonEntries, depth: limits.jsonDepth });
		if (body !== undefined) return requestOfBody(parseJson(body));
		const [, text = ''] = /\?(.*)$/.exec(url) ?? [];
		const query = parseQuery(text, limits.queryLength);
		return requestOfQuery(query, (json) => parseJson(Buffer.from(json)));
	}

	async #run(
		context: RequestContext,
		{ query, operationName, variables }: GraphqlRequest,
	): Promise<{ readonly result: ExecutionResult | Responses; readonly isQuery: boolean }> {
		const prepared = this.#documents.prepare(query);
		if (prepared.errors !== undefined) return { result: prepared, isQuery: false };
		const { document } = prepared;
		const definition = getOperationAST(document, operationName);
		try {
			if (definition) rejectCopies(document, definition, variables);
		} catch (error) {
			return { result: { errors: [locatedError(error, definition)] }, isQuery: false };
		}
		const operation = definition?.operation;
		if (operation === OperationTypeNode.MUTATION && context.request.method !== 'POST') {
			const details = { allow: 'POST' };
			const message = 'Mutations need the method POST.';
			throw new FlotillaError('FLOTILLA_METHOD_NOT_ALLOWED', message, { details });
		}
		const args = {
			schema: this.#schema,
			document,
			operationName,
			variableValues: variables,
			contextValue: this.#callsOf(context),
			options: { maxCoercionErrors: fixedLimits.graphqlVariableErrors },
		};
		const result = operation === OperationTypeNode.SUBSCRIPTION ? subscribe(args) : execute(args);
		return { result: await result, isQuery: operation === OperationTypeNode.QUERY };
	}

	#callsOf(context: RequestContext): RequestCalls {
		const { prefer, 'idempotency-key': key } = context.request.headers;
		const request = context.gatewayRequest({
			idempotencyKey: idempotencyKeyOf(key as string | undefined),
			waitMs: preferredWaitMs(prefer as string | undefined),
		});
		return new RequestCalls(this.#parts.pipeline, request, this.#parts.limits.graphqlValues);
	}

	/** Writes the responses of a subscription as https://the-guild.dev/graphql/sse defines it. */
	#stream(context: RequestContext, responses: Responses): Promise<void> {
		const next = (result: ExecutionResult): string =>
			eventText(this.#shown(result, context), 'next');
		const end = 'event: complete\ndata:\n\n';
		return writeEvents(responses, context, this.#parts, {
			ofValue: (value) => next(value as ExecutionResult),
			ofError: (error) => {
				const errors = [new GraphQLError('', { originalError: error as Error })];
				return `${next({ errors })}${end}`;
			},
			end,
		});
	}

	/** A result with its errors as clients may see them. */
	#shown({ errors, ...result }: ExecutionResult, context: RequestContext): unknown {
		if (errors === undefined) return result;
		return {
			errors: [...new Set(errors)].map((error) => this.#errorOf(error, context)),
			...result,
		};
	}

	#errorOf(error: GraphQLError, context: RequestContext): unknown {
		const { locations, path, originalError } = error;
		const isOfDocument = originalError === undefined || originalError instanceof GraphQLError;
		const cause = isOfDocument
			? new FlotillaError('FLOTILLA_REQUEST_MALFORMED', error.message)
			: originalError;
		const problem = problemOf(cause, context.id, undefined);
		context.problemCode ??= problem.code;
		if (isBug(problem.status) && !isFlotillaError(cause)) context.hiddenCause = cause;
		const { code, effect, data, errors } = problem;
		const { retryAfterMs } = isFlotillaError(cause) ? cause.details : {};
		const message = isOfDocument
			? error.message.slice(0, fixedLimits.graphqlErrorLength)
			: problem.detail;
		return { message, locations, path, extensions: { code, effect, data, errors, retryAfterMs } };
	}
}

/** Whether somebody entered the address into a browser: the page at /docs has a form for them. */
function isBrowser({ method, url = '', headers }: IncomingMessage): boolean {
	return method === 'GET' && !url.includes('?') && /\btext\/html\b/.test(headers.accept ?? '');
}

/** Like `subscribe` of graphql, but each event resolves its links again. */
async function subscribe(args: ExecutionArgs): Promise<ExecutionResult | Responses> {
	const valid = validateSubscriptionArgs(args);
	if (!('schema' in valid)) return { errors: valid };
	const source = await createSourceEventStream(valid);
	if (!(Symbol.asyncIterator in source)) return source;
	const calls = args.contextValue as RequestCalls;
	return mapSourceToResponseEvent(valid, source, (event) =>
		executeSubscriptionEvent({ ...event, contextValue: calls.fresh() }),
	);
}

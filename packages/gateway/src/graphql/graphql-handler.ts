import type { IncomingMessage } from 'node:http';
import { type Effect, FlotillaError } from 'flotilla';
import { GraphQLError, type GraphQLSchema, OperationTypeNode } from 'graphql';
import { type BodyBounds, type BySender, largestBody, ofSender } from '../body-size.ts';
import { eventText, writeEvents } from '../event-stream.ts';
import type { LastingParts } from '../handler-parts.ts';
import { idempotencyKeyOf } from '../idempotency-key.ts';
import { graphqlPath } from '../own-routes.ts';
import { type GatewayRequest, wholeRequest } from '../pipeline/operation-pipeline.ts';
import { preferredWaitMs } from '../prefer.ts';
import { parseQuery } from '../query-string.ts';
import type { RequestContext } from '../request-context.ts';
import { checkContent } from '../request-head.ts';
import { noRoomForResponse } from '../responses/unsent-bytes.ts';
import { parseStrictJson } from '../strict-json.ts';
import { Documents, operationNamed } from './documents.ts';
import { execute, type Outcome } from './execution.ts';
import {
	type GraphqlRequest,
	requestOfBody,
	requestOfQuery,
	responseTypeFor,
} from './graphql-request.ts';
import { costOfSchema, readsOnlySchema } from './introspection.ts';
import type { BoundOperation } from './operation-plan.ts';
import { bytesPerUnit } from './prices.ts';
import { RequestCalls } from './request-calls.ts';
import { type CostStep, RequestCost } from './request-cost.ts';
import { rejectedWith, shownOutcome } from './shown-outcome.ts';
import { subscribe } from './subscription.ts';

export interface GraphqlHandlerOptions {
	readonly schema: GraphQLSchema;
	/** Whether clients may read the schema. */
	readonly introspection: boolean;
}

/** Serves GraphQL over HTTP: translates between its documents and the pipeline. */
export class GraphqlHandler {
	readonly #parts: LastingParts;
	readonly #documents: Documents;
	readonly #largestBody: BySender<BodyBounds>;
	readonly #schema: GraphQLSchema;
	#schemaCost: Promise<number> | undefined;

	constructor(parts: LastingParts, { schema, introspection }: GraphqlHandlerOptions) {
		this.#parts = parts;
		this.#schema = schema;
		this.#largestBody = largestBody({}, parts.limits);
		this.#documents = new Documents(schema, { introspection });
	}

	/** Runs the document of a request and sends the response. */
	async serve(context: RequestContext): Promise<void> {
		const { pipeline, bodies } = this.#parts;
		context.route = graphqlPath;
		if (isBrowser(context.request)) return context.respond(303, { location: 'docs/#graphql' });
		const isPost = context.request.method === 'POST';
		if (isPost) checkContent(context.request);
		const request = gatewayRequestOf(context);
		// Introspection and wrong documents call no operation, and cost more than most calls.
		await pipeline.prepay(request);
		const { bytes } = ofSender(this.#largestBody, context);
		const body = isPost ? await bodies.receive(context, bytes) : undefined;
		if (isPost) await pipeline.awaitTurn(wholeRequest, request);
		const cost = this.#newCost(context);
		const operation = this.#bind(this.#read(context, body), cost, isPost);
		if (operation.errors !== undefined) {
			return this.#respond(context, rejectedWith(operation.errors), 'none');
		}
		if (operation.type === OperationTypeNode.SUBSCRIPTION) {
			return this.#subscribe(context, request, operation);
		}
		if (readsOnlySchema(operation)) {
			this.#schemaCost ??= costOfSchema(this.#schema);
			cost.allow(await this.#schemaCost);
		}
		// After a slow validation or a pause of the process, the first call would queue again, and its rejection would be no 503.
		request.record.keepsTurn = true;
		const outcome = await execute(operation, new RequestCalls(pipeline, request, cost));
		return this.#respond(context, outcome, cost.effect);
	}

	#read(context: RequestContext, body: Buffer | undefined): GraphqlRequest {
		const { url = '' } = context.request;
		const { limits } = this.#parts;
		const parseJson = (bytes: Uint8Array): unknown =>
			parseStrictJson(bytes, ofSender(this.#largestBody, context));
		if (body !== undefined) return requestOfBody(parseJson(body));
		const [, text = ''] = /\?(.*)$/.exec(url) ?? [];
		const query = parseQuery(text, limits.queryLength);
		return requestOfQuery(query, (json) => parseJson(Buffer.from(json)));
	}

	#bind(
		{ query, operationName, variables }: GraphqlRequest,
		cost: RequestCost,
		isPost: boolean,
	): BoundOperation | { readonly errors: readonly unknown[] } {
		const prepared = this.#documents.prepare(query, cost);
		if (prepared.errors !== undefined) return prepared;
		const plan = operationNamed(prepared.operations, operationName);
		if (plan instanceof GraphQLError) return { errors: [plan] };
		if (plan.type === OperationTypeNode.MUTATION && !isPost) {
			const details = { allow: 'POST' };
			const message = 'Mutations need the method POST.';
			throw new FlotillaError('FLOTILLA_METHOD_NOT_ALLOWED', message, { details });
		}
		return plan.bind(variables, this.#documents.options);
	}

	#newCost(context: RequestContext): RequestCost {
		return new RequestCost(this.#parts.limits.graphqlCost, (step) => this.#charge(context, step));
	}

	/** Charges the work of an expensive request, and the memory of its response while that is built. */
	#charge(context: RequestContext, { total, added, effect }: CostStep): FlotillaError | undefined {
		if (!context.unsent.hold(total * bytesPerUnit)) return noRoomForResponse(effect);
		const { budgets, fleet } = this.#parts;
		const waitMs = budgets.graphqlCost.charge(
			context.client,
			added,
			fleet.host.clock.monotonicMs(),
		);
		if (waitMs === 0) return undefined;
		const message = `The recent GraphQL requests of this client have used up its share of the gateway, so the rest of this response is missing. Try again in ${Math.ceil(waitMs / 1_000)} seconds.`;
		const details = { retryAfterMs: waitMs };
		return new FlotillaError('FLOTILLA_RATE_LIMITED', message, { effect, details });
	}

	#respond(context: RequestContext, outcome: Outcome, effect: Effect): Promise<void> | void {
		const type = responseTypeFor(context.request.headers.accept);
		// Clients of the older media type expect errors of the document with the status 200.
		const isRejected = outcome.data === undefined && type === 'application/graphql-response+json';
		const status = isRejected ? 400 : 200;
		const headers = { 'content-type': `${type}; charset=utf-8`, 'cache-control': 'no-store' };
		const json = JSON.stringify(shownOutcome(outcome, context));
		context.hasOnlyRead = effect === 'none';
		// Mutations return secrets beside their input, which the size of a compressed body would reveal (BREACH).
		if (effect !== 'none') return context.respond(status, headers, json);
		return this.#parts.responses.sendUntagged(context, json, { status, headers });
	}

	/** Writes the responses of a subscription as https://the-guild.dev/graphql/sse defines it. */
	async #subscribe(
		context: RequestContext,
		request: GatewayRequest,
		operation: BoundOperation,
	): Promise<void> {
		const newCalls = () => new RequestCalls(this.#parts.pipeline, request, this.#newCost(context));
		const outcomes = await subscribe(operation, newCalls);
		if (!(Symbol.asyncIterator in outcomes)) return this.#respond(context, outcomes, 'none');
		const next = (outcome: Outcome): string => eventText(shownOutcome(outcome, context), 'next');
		const end = 'event: complete\ndata:\n\n';
		return writeEvents(outcomes, context, this.#parts, {
			ofValue: (value) => next(value as Outcome),
			ofError: (error) => `${next(rejectedWith([error]))}${end}`,
			end,
		});
	}
}

function gatewayRequestOf(context: RequestContext): GatewayRequest {
	const { prefer, 'idempotency-key': key } = context.request.headers;
	return context.gatewayRequest({
		idempotencyKey: idempotencyKeyOf(key as string | undefined),
		waitMs: preferredWaitMs(prefer as string | undefined),
	});
}

/** Whether somebody entered the address into a browser: the page at /docs has a form for them. */
function isBrowser({ method, url = '', headers }: IncomingMessage): boolean {
	return method === 'GET' && !url.includes('?') && /\btext\/html\b/.test(headers.accept ?? '');
}

import type { IncomingMessage } from 'node:http';
import { malformed } from '@flotilla/http';
import type * as Sdk from '@modelcontextprotocol/server';
import { FlotillaError, isFlotillaError, type Principal } from 'flotilla';
import { missingScope, type Operation } from 'flotilla/internal';
import { type BodyBounds, type BySender, largestBody, ofSender } from '../body-size.ts';
import { rejectForged } from '../cross-origin.ts';
import { reportDeprecation } from '../deprecation.ts';
import type { HandlerParts } from '../handler-parts.ts';
import { idempotencyKeyOf } from '../idempotency-key.ts';
import { type ApiTitles, mcpPath } from '../own-routes.ts';
import {
	type Admission,
	type GatewayRequest,
	wholeRequest,
} from '../pipeline/operation-pipeline.ts';
import { preferredWaitMs } from '../prefer.ts';
import { problemOf } from '../problem.ts';
import type { Reachable } from '../reachable.ts';
import { unauthenticated } from '../rejections.ts';
import type { RequestContext } from '../request-context.ts';
import { checkContent } from '../request-head.ts';
import { rejectUnknownFields } from '../request-input.ts';
import { isObject, parseStrictJson, shortened } from '../strict-json.ts';
import type { OperationTool } from './tools.ts';

interface McpHandlerOptions {
	readonly sdk: typeof Sdk;
	readonly tools: ReadonlyMap<string, OperationTool>;
	readonly instructions: string | undefined;
}

/** The name in `_meta` of a call's idempotency key. Many clients cannot set a header for one call. */
const KEY_IN_META = 'flotilla/idempotency-key';

/** Stands for the messages that call no tool. */
const endpoint: Reachable = { address: mcpPath, auth: 'public' };

type Fields = Readonly<Record<string, unknown>>;

/** A message that the pipeline has admitted. */
interface Exchange {
	readonly context: RequestContext;
	readonly admission: Admission;
	/** The tool that it calls, if that exists. */
	readonly tool: OperationTool | undefined;
	/** An error of the call that the client must get as a status, because it then renews its token. */
	challenge?: unknown;
}

/**
 * Serves MCP over Streamable HTTP: the SDK speaks the protocol, and the pipeline admits and calls. Each request has its
 * own server, so there is no session, and any instance can take the next one.
 */
export class McpHandler {
	readonly #parts: HandlerParts & ApiTitles;
	readonly #options: McpHandlerOptions;
	readonly #largestBody: BySender<BodyBounds>;
	readonly #servesGuests: boolean;

	constructor(parts: HandlerParts & ApiTitles, options: McpHandlerOptions) {
		this.#parts = parts;
		this.#options = options;
		this.#largestBody = largestBody({}, parts.limits);
		this.#servesGuests = this.#toolsFor(undefined).length > 0;
	}

	/** Admits one message, and sends the response of the SDK. */
	async serve(context: RequestContext): Promise<void> {
		const { headers } = context.request;
		context.route = mcpPath;
		rejectForged(context.request, mcpPath, this.#parts.crossOrigin);
		checkContent(context.request);
		const request = context.gatewayRequest({
			idempotencyKey: idempotencyKeyOf(headers['idempotency-key'] as string | undefined),
			waitMs: preferredWaitMs(headers.prefer as string | undefined),
		});
		await this.#parts.pipeline.prepay(request);
		const message = await this.#read(context, request).catch(async (error) => {
			// A client with a wrong token has the limits of a guest, and must learn of the token instead of the size.
			if (context.payer === undefined) await this.#admitToEndpoint(request);
			throw error;
		});
		const exchange = await this.#admit(context, request, message);
		const response = await this.#options.sdk
			.createMcpHandler(() => this.#serverFor(exchange), { keepAliveMs: 0 })
			.fetch(headOf(context.request), { parsedBody: message });
		// Every response ends after one result, also if it has the form of an event stream.
		const body = new Uint8Array(await response.arrayBuffer());
		if (exchange.challenge !== undefined) throw exchange.challenge;
		const type = response.headers.get('content-type');
		const shown = { 'cache-control': 'no-store', ...(type !== null && { 'content-type': type }) };
		context.respond(response.status, shown, body);
	}

	async #read(context: RequestContext, request: GatewayRequest): Promise<Fields> {
		const { bodies, pipeline } = this.#parts;
		const bounds = ofSender(this.#largestBody, context);
		const body = await bodies.receive(context, bounds.bytes);
		await pipeline.awaitTurn(wholeRequest, request);
		const message = parseStrictJson(body, bounds);
		// The calls of a batch would share one admission and one idempotency key.
		if (!isObject(message)) malformed('The body must be one JSON-RPC message, and no batch.');
		return message;
	}

	async #admit(
		context: RequestContext,
		request: GatewayRequest,
		{ method, params }: Fields,
	): Promise<Exchange> {
		const { name, _meta: meta } =
			method === 'tools/call' && isObject(params) ? params : ({} as Fields);
		const tool = typeof name === 'string' ? this.#options.tools.get(name) : undefined;
		context.hasOnlyRead = tool?.operation.kind !== 'command';
		if (tool === undefined)
			return { context, tool, admission: await this.#admitToEndpoint(request) };
		const { operation } = tool;
		context.reachable = operation;
		reportDeprecation(operation, context.response);
		const idempotencyKey = keyOf(meta, request.idempotencyKey);
		const admission = await this.#parts.pipeline.admit(operation, { ...request, idempotencyKey });
		return { context, tool, admission };
	}

	/** Clients sign in when they get 401. With an empty list of tools, a guest would never learn that it must. */
	async #admitToEndpoint(request: GatewayRequest): Promise<Admission> {
		const admission = await this.#parts.pipeline.admit(endpoint, request);
		if (admission.principal === undefined && !this.#servesGuests)
			unauthenticated('The request has no valid credentials.');
		return admission;
	}

	#toolsFor(principal: Principal | undefined): Sdk.Tool[] {
		const mayCall = ({ auth = '' }: Operation): boolean =>
			auth === 'public' || missingScope(auth, principal?.scopes ?? []) === undefined;
		return [...this.#options.tools.values()]
			.filter(({ operation }) => mayCall(operation))
			.map(({ definition }) => definition);
	}

	/** The SDK's `McpServer` would validate each input itself, and so reject the retry of a command whose schema has changed. */
	#serverFor(exchange: Exchange): Sdk.Server {
		const { sdk, instructions } = this.#options;
		const { title: name, version } = this.#parts;
		const { tool, admission } = exchange;
		const server = new sdk.Server(
			{ name, version },
			{ capabilities: { tools: {} }, ...(instructions !== undefined && { instructions }) },
		);
		server.setRequestHandler('tools/list', () => ({ tools: this.#toolsFor(admission.principal) }));
		server.setRequestHandler('tools/call', async ({ params }) => {
			if (tool === undefined) {
				const message = `There is no tool '${shortened(params.name)}'.`;
				throw new sdk.ProtocolError(sdk.INVALID_PARAMS, message);
			}
			const result = await this.#call(tool.operation, params.arguments ?? {}, exchange);
			return server.projectCallToolResult(result, tool.definition.outputSchema);
		});
		return server;
	}

	async #call(
		operation: Operation,
		given: Fields,
		exchange: Exchange,
	): Promise<Sdk.CallToolResult> {
		const { pipeline } = this.#parts;
		const { context, admission } = exchange;
		try {
			let input: unknown = operation.input && given;
			try {
				rejectUnknownFields(operation, given);
			} catch (error) {
				input = await pipeline.rejectInTurn(operation, admission, error);
			}
			const result = await pipeline.invoke(operation, input, admission);
			if (result === undefined) return { content: [{ type: 'text', text: 'Done.' }] };
			return { content: textOf(result), structuredContent: result };
		} catch (error) {
			// The client sends the call again after 401. One with an expired token has an idempotency key.
			const lacksToken = isFlotillaError(error, 'FLOTILLA_UNAUTHENTICATED');
			if (lacksToken && (admission.hasExpired || error.effect === 'none'))
				exchange.challenge = error;
			return failureOf(error, operation, context);
		}
	}
}

/** Shows an error to the model, which may correct its call. */
function failureOf(
	error: unknown,
	operation: Operation,
	context: RequestContext,
): Sdk.CallToolResult {
	context.recordProblem(error);
	const problem = problemOf(error, context.id, operation);
	const { code, detail: message, effect, data, errors, requestId } = problem;
	// The status on the wire is 200. Metrics and logs must show the failure, as for REST.
	context.status = problem.status;
	const { retryAfterMs } = isFlotillaError(error) ? error.details : {};
	// A model does not know what `effect` means, and its next call has no idempotency key.
	const warning =
		effect === 'none' || operation.kind === 'query'
			? undefined
			: 'The command may have taken effect. Check that before you call it again.';
	const shown = { code, message, effect, warning, data, errors, retryAfterMs, requestId };
	return { isError: true, content: textOf(shown) };
}

function textOf(value: unknown): Sdk.TextContent[] {
	return [{ type: 'text', text: JSON.stringify(value) }];
}

/** @throws {FlotillaError} `FLOTILLA_IDEMPOTENCY_KEY_INVALID` */
function keyOf(meta: unknown, ofHeader: string | undefined): string | undefined {
	const key = isObject(meta) ? meta[KEY_IN_META] : undefined;
	if (key === undefined) return ofHeader;
	const place = `'${KEY_IN_META}' in _meta`;
	if (typeof key === 'string' && ofHeader === undefined) return idempotencyKeyOf(key, place);
	const message = `The ${place} must be a string, in a request without an Idempotency-Key header.`;
	throw new FlotillaError('FLOTILLA_IDEMPOTENCY_KEY_INVALID', message);
}

/** The request with only the headers of the protocol, so that the SDK sees no credentials. */
function headOf({ headers }: IncomingMessage): Request {
	const own = Object.entries(headers)
		.filter(([name]) => name === 'accept' || name.startsWith('mcp-'))
		.map(([name, value]): [string, string] => [name, String(value)]);
	own.push(['content-type', 'application/json']);
	return new Request(`http://gateway.invalid${mcpPath}`, { method: 'POST', headers: own });
}

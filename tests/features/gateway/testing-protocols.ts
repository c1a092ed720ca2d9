/**
 * Clients of every protocol behind one interface. None of them repeats a request that the server may have seen.
 *
 * @module
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import { once } from 'node:events';
import { connect, constants } from 'node:http2';
import { text } from 'node:stream/consumers';
import type { ServiceError } from '@grpc/grpc-js';
import { capitalized, knownFields, type Operation } from 'flotilla/internal';
import { Agent, fetch, request } from 'undici';
import { detailsOf, errorInfoOf, ReflectingClient } from './testing-grpc.ts';
import { connectMcp, textOf } from './testing-mcp.ts';

export type Texts = Readonly<Record<string, string>>;

export interface CallOptions {
	readonly headers?: Texts;
	readonly signal?: AbortSignal;
}

/** Either the result, or the error. */
export interface Result {
	readonly value?: Readonly<Record<string, unknown>>;
	readonly code?: string;
	readonly effect?: string;
	/** Whether the error says how long to wait. */
	readonly hasRetryDelay?: boolean;
}

export interface ProtocolClient extends Disposable {
	call(operation: Operation, input: Texts, options: CallOptions): Promise<Result>;
}

interface Transport extends Disposable {
	/** Sends GET without a body, else POST. */
	send(
		path: string,
		body: string | undefined,
		options: CallOptions,
	): Promise<{ isOk: boolean; hasRetryDelay: boolean; text: string }>;
}

const json = { 'content-type': 'application/json' };

function http1(url: string, pool?: Agent.Options): Transport {
	const dispatcher = new Agent(pool);
	return {
		async send(path, body, options) {
			const response = await request(`${url}${path}`, {
				...options,
				dispatcher,
				headers: { ...json, ...options.headers },
				...(body && { method: 'POST', body }),
			});
			return {
				isOk: response.statusCode < 300,
				hasRetryDelay: 'retry-after' in response.headers,
				text: await response.body.text(),
			};
		},
		[Symbol.dispose]: () => void dispatcher.destroy(),
	};
}

function http2(url: string): Transport {
	let session = connect(url);
	return {
		async send(path, body, options) {
			const { headers, signal } = options;
			if (session.closed) session = connect(url);
			const stream = session.request(
				{ ...json, ...headers, ':path': path, ':method': body ? 'POST' : 'GET' },
				{ signal },
			);
			const [head] = await once(stream.end(body), 'response').catch((error) =>
				stream.rstCode === constants.NGHTTP2_REFUSED_STREAM ? [] : Promise.reject(error),
			);
			// The request has crossed a GOAWAY, so the server has not seen it (RFC 9113, section 8.7).
			if (head === undefined) return this.send(path, body, options);
			return {
				isOk: head[':status'] < 300,
				hasRetryDelay: 'retry-after' in head,
				text: await text(stream),
			};
		},
		[Symbol.dispose]: () => session.close(),
	};
}

function rest(transport: Transport): ProtocolClient {
	return {
		...transport,
		async call({ http, kind }, input, options) {
			const path = http?.path.replace(/\{(\w+)\}/, (_, name) => input[name] ?? '') ?? '';
			const query = http?.pathFields.length === 0 ? new URLSearchParams(input) : '';
			const { isOk, hasRetryDelay, text } = await (kind === 'query'
				? transport.send(`${path}?${query}`, undefined, options)
				: transport.send(path, JSON.stringify(input), options));
			const value = JSON.parse(text);
			return isOk ? { value } : { code: value.code, effect: value.effect, hasRetryDelay };
		},
	};
}

function graphql(transport: Transport): ProtocolClient {
	return {
		...transport,
		async call({ service, name, kind, output }, input, options) {
			const args = Object.entries(input)
				.map(([key, value]) => `${key}: ${JSON.stringify(value)}`)
				.join();
			const selection = output ? `{ ${[...knownFields(output.json).keys()]} }` : '';
			const field = `${service}${capitalized(name)}${args && `(${args})`}`;
			const query = `${kind === 'query' ? kind : 'mutation'} { value: ${field} ${selection} }`;
			const { text } = await transport.send('/graphql', JSON.stringify({ query }), options);
			const { data, errors } = JSON.parse(text);
			if (errors === undefined) return data;
			const { code, effect, retryAfterMs } = errors[0].extensions;
			return { code, effect, hasRetryDelay: retryAfterMs > 0 };
		},
	};
}

function methodOf({ service, version, name }: Operation): string {
	return `${service}.v${version}.${capitalized(service)}/${capitalized(name)}`;
}

function connectJson(transport: Transport): ProtocolClient {
	return {
		...transport,
		async call(operation, input, options) {
			const { isOk, hasRetryDelay, text } = await transport.send(
				`/${methodOf(operation)}`,
				JSON.stringify(input),
				options,
			);
			const value = JSON.parse(text);
			return isOk
				? { value }
				: { ...errorInfoOf(Buffer.from(value.details[0].value, 'base64')), hasRetryDelay };
		},
	};
}

/** @param services Their full names. */
export async function grpc(url: string, services: readonly string[]): Promise<ProtocolClient> {
	const client = await ReflectingClient.open(url, services);
	return {
		call: (operation, input, { headers, ...options }) =>
			client.call(methodOf(operation), input, headers, options).then(
				(value) => ({ value: value as Texts }),
				(error: ServiceError) => {
					const info = detailsOf(error).get('google.rpc.ErrorInfo');
					if (info === undefined) throw error;
					return {
						...errorInfoOf(info),
						hasRetryDelay: error.metadata.get('grpc-retry-pushback-ms').length > 0,
					};
				},
			),
		[Symbol.dispose]: () => client[Symbol.dispose](),
	};
}

/** The official client has the same credentials for all calls, and hides the headers of a rejection. Its `fetch` adds both. */
async function mcp(url: string, pool?: Agent.Options): Promise<ProtocolClient> {
	const dispatcher = new Agent(pool);
	const calls = new AsyncLocalStorage<{ headers?: Texts; rejection?: Result }>();
	const send = async (target: URL, init: { headers: Headers }) => {
		const call = calls.getStore() ?? {};
		const headers = { ...Object.fromEntries(init.headers), ...call.headers };
		const response = await fetch(target, { ...init, headers, dispatcher });
		if (response.ok) return response;
		const { code, effect } = JSON.parse(await response.clone().text());
		call.rejection = { code, effect, hasRetryDelay: response.headers.has('retry-after') };
		return response;
	};
	const client = await connectMcp(url, { fetch: send as never });
	return {
		async call({ service, name }, input, { headers = {}, ...options }) {
			const call: { headers: Texts; rejection?: Result } = { headers };
			const params = { name: `${service}_${name}`, arguments: input };
			try {
				const result = await calls.run(call, () => client.callTool(params, options));
				if (!result.isError) return { value: result.structuredContent as Texts };
				const { code, effect, retryAfterMs } = JSON.parse(textOf(result));
				return { code, effect, hasRetryDelay: retryAfterMs > 0 };
			} catch (error) {
				return call.rejection ?? Promise.reject(error);
			}
		},
		[Symbol.dispose]: () => void dispatcher.destroy(),
	};
}

/** Each opens a client for the services of `openTestGateway`. */
export const protocols: Readonly<
	Record<string, (url: string, pool?: Agent.Options) => ProtocolClient | Promise<ProtocolClient>>
> = {
	'REST on HTTP/1.1': (url, pool) => rest(http1(url, pool)),
	'REST on HTTP/2': (url) => rest(http2(url)),
	GraphQL: (url, pool) => graphql(http1(url, pool)),
	MCP: mcp,
	gRPC: (url) => grpc(url, ['probe.v1.Probe', 'jobs.v1.Jobs']),
	Connect: (url, pool) => connectJson(http1(url, pool)),
};

import type { Invoker } from '../call/client.ts';
import { isRetried } from '../call/retry.ts';
import type { CallOptions } from '../contract/client.ts';
import type { HttpOperation, Operation } from '../contract/compile-operations.ts';
import { contractMediaType, routeTagOf, tokenSourcesOf } from '../contract/http-shape.ts';
import type { WireSchema } from '../contract/schema.ts';
import type { CodedError } from '../errors/coded-error.ts';
import type { ErrorCode } from '../errors/error-table.ts';
import { backoffMs } from '../host/backoff.ts';
import { ClientCall } from './client-call.ts';
import { serverEvents } from './event-stream.ts';
import { failure, isPlatformError, lost, tooLarge, uncertain } from './failure.ts';
import { type HttpRequest, httpRequestOf } from './request.ts';
import { checked, decode, decodeError, jsonOf, openEvents, problemError } from './response.ts';
import { tokenHeader } from './token-header.ts';
import type { Web } from './web.ts';

const RETRY_FIRST_MS = 200;
const RETRY_MAX_MS = 3_000;
/** Silence after which a stream counts as lost. The gateway sends a heartbeat every 15 s by default. */
const SILENCE_MAX_MS = 60_000;

type Token = string | null | undefined;

/** The address of the gateway, and how to authenticate. */
export interface HttpClientOptions {
	/** The URL of the gateway, such as `https://shop.example`. Default: the origin of the page. */
	readonly baseUrl?: string;
	/**
	 * Returns the token for a call; `undefined` or `null` for an anonymous one. Runs for each call.
	 * If it throws, the call rejects with that error.
	 */
	readonly token?: () => Token | Promise<Token>;
	/**
	 * The organization for which all calls of this client are made. The gateway responds with 403 unless the caller belongs to it.
	 * Make one client for each.
	 */
	readonly organization?: string;
	/** Replaces the global `fetch`, to add headers or for tests. */
	readonly fetch?: (url: string, init: RequestInit) => Promise<Response>;
	/** The number of attempts for a call, 1 to 10. Default: 3. */
	readonly attemptsMax?: number;
}

/** Options of one call over HTTP. */
export interface HttpCallOptions extends CallOptions {
	/**
	 * For a command with `awaitOutcome`: how long the gateway waits for the outcome, in milliseconds, 0 to
	 * 30_000. Default: the value in the contract.
	 */
	readonly awaitOutcomeMs?: number;
}

/** Sends the calls of a client to a gateway. */
export class Gateway implements Invoker<HttpCallOptions> {
	readonly #operations: readonly Operation[];
	readonly #web: Web;
	readonly #baseUrl: string;
	readonly #token: HttpClientOptions['token'];
	readonly #organization: string | undefined;
	readonly #fetch: NonNullable<HttpClientOptions['fetch']>;
	readonly #attemptsMax: number;

	/** @throws {TypeError} `baseUrl` is missing or invalid, or `attemptsMax` is out of range. */
	constructor(operations: readonly Operation[], options: HttpClientOptions, web: Web) {
		const { baseUrl = web.origin, attemptsMax = 3, token, fetch = web.fetch } = options;
		if (baseUrl === undefined) throw new TypeError('httpClient() needs a baseUrl outside a page.');
		if (!/^https?:\/\/[^?#]+$/.test(baseUrl) || !URL.canParse(baseUrl)) {
			throw new TypeError(`baseUrl is '${baseUrl}', not a URL such as https://shop.example.`);
		}
		if (!(Number.isInteger(attemptsMax) && attemptsMax >= 1 && attemptsMax <= 10)) {
			throw new TypeError(`attemptsMax is ${attemptsMax}, but must be 1 to 10.`);
		}
		this.#operations = operations;
		this.#web = web;
		this.#baseUrl = baseUrl.replace(/\/+$/, '');
		this.#token = token;
		this.#organization = options.organization;
		this.#fetch = fetch;
		this.#attemptsMax = attemptsMax;
	}

	async invoke(
		operation: Operation,
		input: unknown,
		options: HttpCallOptions = {},
	): Promise<unknown> {
		const call = new ClientCall(this.#web, operation, options);
		try {
			return await this.#send(
				call,
				input,
				options,
				(response) => operation.files?.decode?.(response, operation) ?? decode(operation, response),
			);
		} finally {
			call.end();
		}
	}

	async *stream(
		operation: Operation,
		input: unknown,
		options: HttpCallOptions = {},
	): AsyncGenerator<unknown> {
		const call = new ClientCall(this.#web, operation, options);
		try {
			// Retry only until the stream begins. Later failures go to the caller.
			const body = await this.#send(call, input, options, (response) =>
				openEvents(operation, response),
			);
			const output = operation.output as WireSchema;
			const alive = (): void => call.expectLife(SILENCE_MAX_MS);
			alive();
			for await (const { name, data } of serverEvents(body, alive)) {
				const json = jsonOf(operation, data);
				if (name === 'problem') throw await problemError(operation, json);
				if (name === 'message') yield await checked(operation, output, json, 'A value');
			}
		} catch (error) {
			throw callerError(call, error);
		} finally {
			call.end();
		}
	}

	/** Sends the request until there is a response, or until a retry is not allowed or pointless. */
	async #send<T>(
		call: ClientCall,
		input: unknown,
		options: HttpCallOptions,
		read: (response: Response) => T | Promise<T>,
	): Promise<T> {
		const { operation, signal } = call;
		const http = operation.http as HttpOperation;
		const request = httpRequestOf(operation, http, input, this.#operations);
		const headers = await this.#headersOf(call, request, options);
		const { method, body } = request;
		// Following a redirect could turn a command into a query, or return a login page.
		const redirect = 'manual';
		const init = {
			method,
			headers,
			signal,
			redirect,
			...(body !== undefined && { body }),
		} as const;
		/** Whether an earlier attempt may have taken effect. */
		let isUncertain = false;
		for (let attempts = 1; ; attempts++) {
			let retryAfterMs = 0;
			try {
				if (call.ended !== undefined) throw call.ended;
				call.sending();
				const response = await this.#fetch(this.#baseUrl + request.target, init);
				if (response.ok) return await read(response);
				retryAfterMs = Number(response.headers.get('retry-after') ?? 0) * 1_000;
				throw await decodeError(operation, response);
			} catch (thrown) {
				const error = callerError(call, thrown);
				if (!this.#mayRetry(error, attempts)) throw isUncertain ? uncertain(error) : error;
				isUncertain ||= (error as CodedError).effect !== 'none';
				await call.sleep(this.#waitMs(attempts, retryAfterMs));
			}
		}
	}

	/** The call itself ends at its deadline. */
	#mayRetry(error: unknown, attempts: number): boolean {
		return (
			attempts < this.#attemptsMax && isPlatformError(error) && isRetried(error.code as ErrorCode)
		);
	}

	/** @throws {TypeError} A header cannot contain the token. */
	async #headersOf(
		call: ClientCall,
		{ body, headers: ofFields = [] }: HttpRequest,
		{ idempotencyKey, awaitOutcomeMs, consistency }: HttpCallOptions,
	): Promise<Headers> {
		const { operation } = call;
		const { path, shape } = operation.http as HttpOperation;
		const token = await call.whileOpen(this.#token?.());
		const isRecorded = operation.kind === 'command' && !operation.idempotent;
		if (idempotencyKey !== undefined) checkKey(operation, idempotencyKey);
		const headers = new Headers({
			accept: `${contractMediaType}${routeTagOf(path)}, application/json, text/event-stream, application/problem+json`,
			...(typeof body === 'string' && { 'content-type': 'application/json' }),
			// Without a time, unlike within the fleet, because a visitor's clock may be years off.
			...(isRecorded && { 'idempotency-key': idempotencyKey ?? this.#web.uniqueName() }),
			...(consistency !== undefined && { 'flotilla-consistency': consistency }),
			...(awaitOutcomeMs !== undefined && { prefer: `wait=${Math.ceil(awaitOutcomeMs / 1_000)}` }),
		});
		if (this.#organization !== undefined)
			headers.set('flotilla-organization', encodeURIComponent(this.#organization));
		for (const [name, value] of ofFields) headers.set(name, value);
		const [source] = tokenSourcesOf(shape);
		if (typeof token === 'string') headers.set(...tokenHeader(source, token));
		return headers;
	}

	#waitMs(attempts: number, retryAfterMs: number): number {
		const longestMs = backoffMs(attempts, RETRY_FIRST_MS, RETRY_MAX_MS);
		const jitteredMs = longestMs * (0.5 + this.#web.random() / 2);
		return retryAfterMs > jitteredMs && retryAfterMs <= RETRY_MAX_MS ? retryAfterMs : jitteredMs;
	}
}

/** The error for the caller: the reason why the call ended early, the error from the gateway, or a lost connection. */
function callerError(call: ClientCall, thrown: unknown): unknown {
	if (call.ended !== undefined) return call.ended;
	if (thrown instanceof RangeError) return tooLarge(call.operation);
	const isResponse = (thrown as { readonly '~flotilla'?: unknown } | null)?.['~flotilla'];
	return isResponse === undefined ? lost(call.operation, thrown) : thrown;
}

/** Checks the key like the gateway, but before anything is sent. */
function checkKey(operation: Operation, key: string): void {
	if (key.length <= 255 && /^[!-~](?:[ -~]*[!-~])?$/.test(key)) return;
	const text = `The idempotency key of ${operation.address} must be 1 to 255 printable ASCII characters. Nothing was sent.`;
	throw failure('FLOTILLA_IDEMPOTENCY_KEY_INVALID', 'none', operation, text);
}

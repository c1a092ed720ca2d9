import type { Consistency } from '../context/consistency.ts';
import type { Calls } from '../contract/client.ts';
import type { Operation } from '../contract/compile-operations.ts';
import type { Contract } from '../contract/contract.ts';
import type { StreamOf } from '../contract/definition.ts';
import { isFlotillaError } from '../errors/flotilla-error.ts';
import { backoffMs } from '../host/backoff.ts';
import { ClientCall } from './client-call.ts';
import type { HttpCallOptions, HttpClientOptions } from './gateway.ts';
import { httpClient } from './http-client.ts';
import { isTemporary } from './temporary.ts';
import { type Web, web } from './web.ts';

const RECONNECT_FIRST_MS = 500;
const RECONNECT_MAX_MS = 15_000;
/** A connection resets the backoff after this time, so that a stream that fails after its first value backs off too. */
const STABLE_MS = 10_000;

/** Options of one live query. */
export interface LiveOptions {
	/** Ends the loop, without an error, when it aborts. */
	readonly signal?: AbortSignal;
	/** How fresh the data must be. Default: `strong`. */
	readonly consistency?: Consistency;
	/** Runs each time that the gateway has opened the stream, before its values. */
	readonly onOpen?: () => void;
	/** Runs each time that a connection or an attempt has failed and another attempt will follow. */
	readonly onRetry?: (error: unknown) => void;
}

type Streaming<Queries> = {
	readonly [Name in keyof Queries as Queries[Name] extends {
		readonly http: unknown;
		readonly output: StreamOf;
	}
		? Name
		: never]: Queries[Name];
};

/** A function for each streaming query of a contract that has an `http` binding. */
export type LiveClient<C> =
	C extends Contract<string, infer D>
		? Calls<Streaming<NonNullable<D['queries']>>, LiveOptions>
		: never;

type Connect = (
	input: unknown,
	options: HttpCallOptions,
	onOpen: () => void,
) => AsyncIterable<unknown>;

/**
 * Creates a client for the streaming queries of a contract whose loops outlast their connections.
 *
 * It reconnects after a temporary error or the expiry of its token, without a limit and with a backoff of
 * 0.5 to 15 seconds. A query with `resume` continues after the last value that the loop received. Any other
 * query starts again.
 *
 * A loop ends when the service ends the stream or the signal aborts. It throws declared errors, and errors that
 * a retry cannot mend, such as `FLOTILLA_FORBIDDEN` and `FLOTILLA_POSITION_EXPIRED`.
 *
 * @throws {TypeError} `baseUrl` is missing outside a page.
 * @example
 * const orders = liveClient(Orders, { token: () => sessionStorage.getItem('token') });
 * for await (const { status } of orders.watch({ id }, { signal })) show(status);
 */
export function liveClient<C extends Contract>(
	contract: C,
	options: Omit<HttpClientOptions, 'attemptsMax'> = {},
): LiveClient<C> {
	return liveClientOn(web, contract, options);
}

/** Like `liveClient`, with the timers of a given runtime. */
export function liveClientOn<C extends Contract>(
	runtime: Web,
	contract: C,
	options: HttpClientOptions,
): LiveClient<C> {
	const { fetch: send = runtime.fetch } = options;
	const clientWith = (onOpen: () => void) =>
		httpClient<Contract>(contract, {
			...options,
			attemptsMax: 1,
			async fetch(url, init) {
				const response = await send(url, init);
				// A resumed stream may stay without a value for hours, so only its response shows that it is open.
				if (response.ok && isEventStream(response)) onOpen();
				return response;
			},
		}) as unknown as Record<string, (...args: unknown[]) => AsyncIterable<unknown>>;
	// Rejects invalid options here instead of in the first loop.
	clientWith(() => {});
	const calls: Record<string, unknown> = {};
	for (const [name, operation] of contract.operations) {
		if (!operation.streaming || operation.http === undefined) continue;
		const connect: Connect = (input, given, onOpen) =>
			clientWith(onOpen)[name]?.(input, given) as AsyncIterable<unknown>;
		calls[name] = (input: unknown, given: LiveOptions = {}) =>
			follow({ runtime, operation, connect }, input, given);
	}
	return Object.freeze(calls) as LiveClient<C>;
}

async function* follow(
	{ runtime, operation, connect }: { runtime: Web; operation: Operation; connect: Connect },
	input: unknown,
	{ signal, consistency, onOpen, onRetry }: LiveOptions,
): AsyncGenerator<unknown> {
	const field = operation.http?.resumeField;
	const options = { ...(signal && { signal }), ...(consistency && { consistency }) };
	let position: unknown;
	let failures = 0;
	while (!signal?.aborted) {
		let wasOpen = false;
		let cancelStable = (): void => {};
		const opened = (): void => {
			wasOpen = true;
			cancelStable = runtime.setTimer(STABLE_MS, () => {
				failures = 0;
			});
			onOpen?.();
		};
		const isResumed = field !== undefined && position !== undefined;
		const from = isResumed ? { ...(input as object), [field]: position } : input;
		try {
			for await (const value of connect(from, options, opened)) {
				// One chunk may hold several values.
				if (signal?.aborted) return;
				if (field !== undefined) position = (value as Record<string, unknown>)[field];
				yield value;
			}
			return;
		} catch (error) {
			if (signal?.aborted) return;
			if (!mayReconnect(error, wasOpen)) throw error;
			onRetry?.(error);
		} finally {
			cancelStable();
		}
		const longestMs = backoffMs(++failures, RECONNECT_FIRST_MS, RECONNECT_MAX_MS);
		const pause = new ClientCall(runtime, operation, { ...options, timeoutMs: Infinity });
		await pause.sleep(longestMs * (0.5 + runtime.random() / 2));
		pause.end();
	}
}

function mayReconnect(error: unknown, wasOpen: boolean): boolean {
	// The token of an open stream has expired, and the next attempt asks for the current one.
	if (isFlotillaError(error, 'FLOTILLA_UNAUTHENTICATED')) return wasOpen;
	return isTemporary(error) || isFlotillaError(error, 'FLOTILLA_RATE_LIMITED');
}

function isEventStream({ headers }: Response): boolean {
	return /^text\/event-stream/i.test(headers.get('content-type') ?? '');
}

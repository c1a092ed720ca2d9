import type { ConnectionOptions } from 'node:tls';
import { isFlotillaError } from 'flotilla';
import { Agent } from 'undici';
import { hasBody } from '../request-head.ts';
import { Attempt } from './attempt.ts';
import { type ForwardedRequest, type Forwarding, isUpstreamFailure } from './forwarding.ts';
import { type UpstreamOptions, Upstreams } from './upstreams.ts';

export interface ForwarderOptions extends UpstreamOptions {
	/** The connections to one origin; further requests wait. Unlimited by default. */
	readonly connections?: number;
	/** Whether a connection serves further requests. Without reuse, a server that misreads one cannot mix up two clients. */
	readonly reusesConnections: boolean;
	/** How long a request waits for a connection before it goes to another origin; at most half of its remaining time. */
	readonly failoverConnectMs: number;
	/** How long a connection may take in any case. 10 seconds by default. */
	readonly connectMs?: number;
	/** How long a server may stall within a response. */
	readonly responseIdleMs: number;
	/** The client certificate, and the trusted authorities. The `host` header of a request names the expected server. */
	readonly tls?: Tls;
}

type Tls = Pick<ConnectionOptions, 'cert' | 'key' | 'ca'>;

/** Forwards requests to upstream servers, and their responses back. Owns the connections to those servers. */
export class Forwarder implements AsyncDisposable {
	readonly #options: ForwarderOptions;
	readonly #upstreams: Upstreams;
	#agent: Agent;

	constructor(options: ForwarderOptions) {
		this.#options = options;
		this.#upstreams = new Upstreams(options);
		this.#agent = agentOf(options);
	}

	/**
	 * Sends the request to one origin after another until it has arrived. Resolves when the response begins.
	 *
	 * @throws {FlotillaError} `FLOTILLA_UPSTREAM_FAILED`, `FLOTILLA_OVERLOADED`, `FLOTILLA_DEADLINE_EXCEEDED`,
	 *   `FLOTILLA_BODY_TOO_LARGE`, `FLOTILLA_CANCELLED`. With the effect `none`, no server has seen the request. Nothing has
	 *   been written to the response.
	 */
	async forward(forwarding: Forwarding): Promise<void> {
		const { request, head, body, failoverMs = Infinity } = forwarding;
		const { clock, failoverConnectMs } = this.#options;
		const startMs = clock.monotonicMs();
		const elapsedMs = (): number => clock.monotonicMs() - startMs;
		const isReplayable = body !== undefined || !hasBody(request);
		const isRead = head.method === 'GET' || head.method === 'HEAD';
		let mayRetry = isReplayable && isRead && forwarding.retriesReads;
		let untried = forwarding.origins;
		const mayFailOver = (): boolean => untried.length > 0 && elapsedMs() < failoverMs;
		for (;;) {
			const origin = this.#upstreams.choose(untried, forwarding.choose);
			untried = untried.filter((other) => other !== origin);
			const timeoutMs = Math.max(1, Math.ceil(forwarding.timeoutMs - elapsedMs()));
			try {
				return await new Attempt(forwarding, this.#upstreams, {
					origin,
					timeoutMs,
					connectMs: untried.length > 0 ? Math.min(failoverConnectMs, timeoutMs / 2) : undefined,
					mayResend: () => isReplayable && mayFailOver(),
				}).send(this.#agent);
			} catch (error) {
				if (!isFlotillaError(error) || !isUpstreamFailure(error)) throw error;
				if (error.code === 'FLOTILLA_DEADLINE_EXCEEDED') throw error;
				if (error.effect !== 'none') {
					if (!mayRetry) throw error;
					mayRetry = false;
					// The last server may just have closed an idle connection.
					if (untried.length === 0 && !this.#upstreams.isCrowded(origin)) untried = [origin];
				}
				if (!mayFailOver()) throw error;
			}
		}
	}

	/** Sends a request and discards its response. */
	async copy(
		request: ForwardedRequest & { readonly origin: string; readonly body: Buffer | null },
		timeoutMs: number,
	): Promise<void> {
		const signal = AbortSignal.timeout(timeoutMs);
		await (await this.#agent.request({ ...request, signal })).body.dump();
	}

	/** Resolves when the event loop has read all sockets that are ready. A small body has arrived whole by then. */
	afterReads(): Promise<void> {
		return this.#upstreams.afterReads();
	}

	/** Uses another certificate for all further requests. Those in flight finish on their connections. */
	renew(tls: Tls): void {
		if (this.#agent.destroyed) return;
		void this.#agent.close();
		this.#agent = agentOf({ ...this.#options, tls });
	}

	[Symbol.asyncDispose](): Promise<void> {
		return this.#agent.destroy();
	}
}

function agentOf(options: ForwarderOptions): Agent {
	const {
		connections = null,
		reusesConnections,
		responseIdleMs,
		connectMs = 10_000,
		tls,
	} = options;
	return new Agent({
		connections,
		pipelining: reusesConnections ? 1 : 0,
		allowH2: false,
		// Each request has its own timeout for the response to begin.
		headersTimeout: 0,
		bodyTimeout: responseIdleMs,
		connect: {
			timeout: connectMs,
			// A resumed session would skip the check of the server's name.
			...(tls && { ...tls, rejectUnauthorized: true, maxCachedSessions: 0 }),
		},
	});
}

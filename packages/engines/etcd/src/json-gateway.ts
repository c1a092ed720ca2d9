import { Agent, type IncomingMessage, request } from 'node:http';
import { type AgentOptions, Agent as TlsAgent } from 'node:https';
import { text } from 'node:stream/consumers';

/** How long a member may be silent before the next one gets the requests. */
const SILENCE_MS = 3_000;

/** A member that is cut off from its leader then rejects requests at once, and ends its watches. */
const HEADERS = { 'grpc-metadata-hasleader': 'true' };

/**
 * A client of the JSON form of etcd's gRPC API (https://etcd.io/docs/v3.4/dev-guide/api_grpc_gateway/). Bytes travel as
 * base64, 64-bit integers as text, and zero values are absent.
 */
export class JsonGateway {
	readonly #members: readonly { readonly url: string; readonly agent: Agent }[];
	#current = 0;
	#isClosed = false;

	constructor(endpoints: readonly string[], tls: AgentOptions | undefined) {
		this.#members = endpoints.map((url) => ({
			url,
			agent: new (url.startsWith('https:') ? TlsAgent : Agent)({ ...tls, keepAlive: true }),
		}));
	}

	/**
	 * Calls a method, such as `kv/txn`, on one member after the other until one responds.
	 *
	 * @param body Must be safe to repeat.
	 * @returns The response. Its fields are absent if the request names a lease that is gone.
	 */
	async call<T>(method: string, body: object): Promise<Partial<T>> {
		for (let attempts = 1; ; attempts++) {
			const member = this.#current;
			try {
				const response = await this.#post(method, body);
				const reply = await text(response);
				const parsed = response.statusCode === 200 ? JSON.parse(reply) : undefined;
				if (parsed !== undefined && parsed.error === undefined) return parsed;
				if (reply.includes('requested lease not found')) return {};
				throw new Error(
					`etcd rejected ${method} with status ${response.statusCode}: ${reply.slice(0, 200)}`,
				);
			} catch (error) {
				if (member === this.#current) this.#current = (member + 1) % this.#members.length;
				if (attempts >= this.#members.length) throw error;
			}
		}
	}

	/** Resolves when a watch has an event or has ended, and after a silence: a dead member looks like a quiet key. */
	async watch(watched: object, signal: AbortSignal): Promise<void> {
		const response = await this.#post('watch', { create_request: watched }, signal);
		let received = '';
		try {
			for await (const chunk of response) {
				received += chunk;
				if (/"events"|"canceled"/.test(received)) return;
			}
		} catch {
			return;
		}
		throw new Error(`etcd ended a watch: ${received.slice(-200)}`);
	}

	close(): void {
		this.#isClosed = true;
		for (const { agent } of this.#members) agent.destroy();
	}

	#post(method: string, body: object, signal?: AbortSignal): Promise<IncomingMessage> {
		return new Promise((resolve, reject) => {
			const member = this.#members[this.#current];
			if (member === undefined || this.#isClosed) throw new Error('The locks on etcd are closed.');
			const { url, agent } = member;
			const options = { method: 'POST', headers: HEADERS, agent, signal, timeout: SILENCE_MS };
			const sent = request(new URL(`/v3/${method}`, url), options, resolve);
			sent.on('timeout', () =>
				sent.destroy(new Error(`etcd at ${url} was silent for ${SILENCE_MS} ms.`)),
			);
			sent.on('error', reject).end(JSON.stringify(body));
		});
	}
}

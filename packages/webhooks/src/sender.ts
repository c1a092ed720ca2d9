import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { isIP, type LookupFunction } from 'node:net';
import { Webhook } from 'standardwebhooks';
import type { Attempt } from './contract.ts';
import { type Destinations, knownAddressesOf } from './destinations.ts';
import { webhookLimits } from './limits.ts';

/** Finds the addresses of a name, as a `Resolver` of `node:dns/promises` does. */
export interface NameResolver {
	resolve4(name: string): Promise<string[]>;
	resolve6(name: string): Promise<string[]>;
}

interface SenderParts {
	readonly destinations: Destinations;
	readonly resolver: NameResolver;
	readonly timeoutMs: number;
}

interface Outgoing {
	readonly url: string;
	readonly messageId: string;
	readonly body: string;
	readonly secrets: readonly string[];
}

type Outcome = Pick<Attempt, 'status' | 'response' | 'error'>;

/** Signs and posts messages. It follows no redirect and uses no proxy, so each connection passes `destinations`. */
export class Sender {
	readonly #parts: SenderParts;
	readonly #http: http.Agent;
	readonly #https: https.Agent;

	constructor(parts: SenderParts) {
		this.#parts = parts;
		// The socket connects to the addresses that were checked, so a second answer of DNS cannot redirect it.
		const lookup: LookupFunction = (name, _options, done) => {
			this.#allowedAddressesOf(name).then(
				(found) =>
					done(
						null,
						found.map((address) => ({ address, family: isIP(address) })),
					),
				(error) => done(error, []),
			);
		};
		const timeout = webhookLimits.idleConnectionMs;
		// With `autoSelectFamily`, a socket always asks for a list of addresses.
		const options = { keepAlive: true, timeout, lookup, autoSelectFamily: true };
		this.#http = new http.Agent(options);
		this.#https = new https.Agent(options);
	}

	/** Reports a failure of the endpoint in its result. Rejects only if `signal` aborts before a response. */
	async post(message: Outgoing, signal: AbortSignal): Promise<Attempt> {
		const [now, startMs] = [new Date(), performance.now()];
		// A socket looks up only names, and the settings may have changed since the URL was accepted.
		const isAllowed = this.#parts.destinations.problemOf(message.url) === undefined;
		const outcome = isAllowed ? await this.#exchange(message, now, signal) : { error: 'blocked' };
		if (outcome.error !== undefined) signal.throwIfAborted();
		return { atMs: now.getTime(), durationMs: Math.round(performance.now() - startMs), ...outcome };
	}

	close(): void {
		this.#http.destroy();
		this.#https.destroy();
	}

	async #exchange(message: Outgoing, now: Date, signal: AbortSignal): Promise<Outcome> {
		const { url, messageId, secrets } = message;
		const body = Buffer.from(message.body);
		const signatures = secrets.map((secret) => new Webhook(secret).sign(messageId, now, body));
		const headers = {
			'content-type': 'application/json',
			'user-agent': 'flotilla-webhooks',
			'webhook-id': messageId,
			'webhook-timestamp': Math.floor(now.getTime() / 1_000),
			'webhook-signature': signatures.join(' '),
		};
		const [client, agent] = url.startsWith('https:') ? [https, this.#https] : [http, this.#http];
		const request = client.request(url, { method: 'POST', headers, agent, signal });
		const timer = setTimeout(() => request.destroy(failure('timeout')), this.#parts.timeoutMs);
		try {
			const response = await new Promise<IncomingMessage>((resolve, reject) => {
				request.on('response', resolve).on('error', reject);
				// A response that switches protocols closes the request without either event.
				request.on('close', () => reject(failure('ECONNRESET'))).end(body);
			});
			return { status: response.statusCode ?? 0, response: await startOf(response) };
		} catch (error) {
			// The tenant reads the log, and the message of an error may name our addresses.
			return { error: (error as NodeJS.ErrnoException).code ?? 'failed' };
		} finally {
			clearTimeout(timer);
			// A server may respond and then never read the rest of the request.
			if (!request.writableFinished) request.destroy();
		}
	}

	async #allowedAddressesOf(name: string): Promise<readonly string[]> {
		const found = knownAddressesOf(name) ?? (await this.#resolve(name));
		const allowed = found.filter((address) => this.#parts.destinations.allows(address));
		if (allowed.length === 0) throw failure('blocked');
		return allowed;
	}

	/** Not `dns.lookup`, whose few threads the name server of one tenant could keep waiting. */
	async #resolve(name: string): Promise<readonly string[]> {
		const { resolver } = this.#parts;
		const answers = await Promise.allSettled([resolver.resolve4(name), resolver.resolve6(name)]);
		const found = answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []));
		if (found.length > 0) return found;
		throw answers[0].status === 'rejected' ? answers[0].reason : failure('ENOTFOUND');
	}
}

function failure(code: string): Error {
	return Object.assign(new Error(code), { code });
}

/** Reads the start of a body, as text that every database holds. */
async function startOf(response: IncomingMessage): Promise<string> {
	let start = Buffer.alloc(0);
	try {
		for await (const chunk of response) {
			start = Buffer.concat([start, chunk]);
			if (start.length > webhookLimits.responseBytes) break;
		}
	} catch {
		// The status decides the attempt, even if its body breaks off.
	}
	return start.toString('utf8', 0, webhookLimits.responseBytes).replaceAll('\0', '\uFFFD');
}

import type { ClientRequest, IncomingMessage } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { FlotillaError } from 'flotilla';
import { transportLimits } from 'flotilla/engine';
import { Ejections } from 'flotilla/gateway';
import type { Endpoint } from 'flotilla/run';
import { meshLimits } from '../limits.ts';
import { connected, type Exchange, send, unreachableHeader } from './relay.ts';

/** The instances of a service, and how to begin a request to one. */
interface Callee {
	readonly service: string;
	readonly endpoints: readonly Endpoint[];
	readonly open: (endpoint: Endpoint) => ClientRequest;
}

/** Sends each request to one instance after another until it reaches a program, and ejects the unreachable ones. */
export class Failover {
	readonly #ejections = new Ejections();

	/** @throws {FlotillaError} `FLOTILLA_UNAVAILABLE`: no program has seen the request. */
	async forward(
		exchange: Exchange,
		{ service, endpoints, open }: Callee,
	): Promise<IncomingMessage> {
		const body = await smallBodyOf(exchange.request);
		const untried = new Map(shuffled(endpoints).map((one) => [`${one.host} ${one.port}`, one]));
		const endMs = performance.now() + meshLimits.proxyFailoverMs;
		const mayGoOn = (): boolean => untried.size > 0 && performance.now() < endMs;
		let failure: unknown = new FlotillaError(
			'FLOTILLA_UNAVAILABLE',
			`The mesh lists no instance of '${service}'. Call /SERVICE/PATH.`,
		);
		while (mayGoOn()) {
			const [target = ''] = this.#ejections.candidates([...untried.keys()], performance.now());
			const outgoing = open(untried.get(target) as Endpoint);
			untried.delete(target);
			this.#ejections.begin(target, performance.now());
			try {
				await connected(outgoing, transportLimits.connectTimeoutMs);
			} catch (error) {
				this.#ejections.eject(target, performance.now());
				failure = error;
				continue;
			}
			const answer = await send(outgoing, exchange, body);
			if (answer.headers[unreachableHeader] === undefined) {
				this.#ejections.restore(target);
				return answer;
			}
			this.#ejections.eject(target, performance.now());
			if (body === undefined || !mayGoOn()) return answer;
			answer.resume();
		}
		throw failure;
	}
}

/** Reads a body that is small enough to keep for another instance; `undefined` if it has to be streamed. */
async function smallBodyOf(request: IncomingMessage): Promise<Buffer | undefined> {
	const { 'content-length': length = 0, 'transfer-encoding': encoding } = request.headers;
	if (encoding !== undefined || Number(length) > meshLimits.proxyKeptBytes) return undefined;
	return buffer(request);
}

/** A random order by weight (Efraimidis and Spirakis, 2006). */
function shuffled(endpoints: readonly Endpoint[]): Endpoint[] {
	return endpoints
		.map((endpoint) => ({ endpoint, key: Math.random() ** (1 / (endpoint.weight ?? 1)) }))
		.sort((one, other) => other.key - one.key)
		.map(({ endpoint }) => endpoint);
}

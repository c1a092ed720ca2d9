import type { Broker, BrokerClient, Clock } from 'flotilla/engine';
import type { SimulatedProcess } from '../kernel/kernel.ts';
import type { WebDoubles } from './web-doubles.ts';

/** The broker of the connectors in a simulation. Topics match by their exact names, and duplicates stay. */
export interface BrokerOfWorld {
	/** The name of its machine, for `faults.partition`. */
	readonly machine: string;
	/** Stores a message, as another system would: a string as it is, anything else as JSON. */
	publish(topic: string, message: unknown): void;
	/** Returns the bodies of the messages of a topic, in order. */
	messages(topic: string): readonly string[];
}

type BrokerRequest = { readonly topic: string } & (
	| { readonly json: string }
	| { readonly after: number; readonly count: number }
);

const ORIGIN = 'https://broker.invalid';
const RESPONSE_TIMEOUT_MS = 5_000;
/** How long the broker holds a request for messages when it has none. */
const HOLD_MS = 500;

/** A broker on the simulated network, so requests take time, and responses get lost. Its machine appears at its first use. */
export class SimulatedBroker implements BrokerOfWorld {
	readonly #doubles: WebDoubles;
	readonly #sleep: (ms: number) => Promise<void>;
	readonly #topics = new Map<string, string[]>();

	constructor(doubles: WebDoubles, sleep: (ms: number) => Promise<void>) {
		this.#doubles = doubles;
		this.#sleep = sleep;
	}

	get machine(): string {
		this.#doubles.add(ORIGIN, async (request) =>
			Response.json(await this.#respond((await request.json()) as BrokerRequest)),
		);
		return ORIGIN;
	}

	publish(topic: string, message: unknown): void {
		const bodies = this.#topics.get(topic) ?? [];
		bodies.push(typeof message === 'string' ? message : JSON.stringify(message));
		this.#topics.set(topic, bodies);
	}

	messages(topic: string): readonly string[] {
		return this.#topics.get(topic) ?? [];
	}

	/** The broker as a process reaches it. */
	of(process: SimulatedProcess, clock: Clock): Broker {
		return {
			open: () => clientOf(this.machine, clock, (request) => this.#doubles.fetch(process, request)),
		};
	}

	async #respond(request: BrokerRequest): Promise<readonly string[]> {
		if ('json' in request) {
			this.publish(request.topic, request.json);
			return [];
		}
		const { topic, after, count } = request;
		if (this.messages(topic).length <= after) await this.#sleep(HOLD_MS);
		return this.messages(topic).slice(after, after + count);
	}
}

function clientOf(
	origin: string,
	clock: Clock,
	send: (request: Request) => Promise<Response>,
): BrokerClient {
	const inFlight = new Set<AbortController>();
	const ask = async (request: BrokerRequest): Promise<readonly string[]> => {
		const attempt = new AbortController();
		const timer = clock.setTimer(RESPONSE_TIMEOUT_MS, () => attempt.abort());
		inFlight.add(attempt);
		try {
			const init = { method: 'POST', body: JSON.stringify(request), signal: attempt.signal };
			return (await (await send(new Request(origin, init))).json()) as readonly string[];
		} finally {
			timer.cancel();
			inFlight.delete(attempt);
		}
	};
	return {
		publish: async (topic, { json }) => void (await ask({ topic, json })),
		async *follow(topic, { after: cursor, count }) {
			for (let after = Number(cursor ?? 0); ;) {
				const bodies = (await ask({ topic, after, count })).map((text) =>
					new TextEncoder().encode(text),
				);
				yield bodies.map((body) => ({ cursor: String(++after), topic, headers: {}, body }));
			}
		},
		async close() {
			for (const attempt of inFlight) attempt.abort();
		},
	};
}

import type { Backend } from './backend.ts';

interface Exchange {
	readonly request: Uint8Array;
	readonly response: Buffer;
}

/** The state of a server after some requests since its reset. */
export interface Template {
	/** The time of all of them, in milliseconds since 1970. */
	readonly nowMs: number;
	readonly exchanges: readonly Exchange[];
	readonly restore: () => void;
}

/** The requests for a template. While they are those of the previous one, it has their responses, and the server does nothing. */
export class TemplateDraft {
	readonly nowMs: number;
	readonly exchanges: Exchange[] = [];
	readonly #backend: Backend;
	/** `undefined` once the server has had to run a request. */
	#previous: Template | undefined;

	constructor(backend: Backend, nowMs: number, previous: Template | undefined) {
		this.#backend = backend;
		this.nowMs = nowMs;
		this.#previous = previous?.nowMs === nowMs ? previous : undefined;
	}

	/** The previous template, if it has exactly these requests. */
	get match(): Template | undefined {
		return this.#previous?.exchanges.length === this.exchanges.length ? this.#previous : undefined;
	}

	exchange(request: Uint8Array): Buffer {
		let exchange = this.#previous?.exchanges[this.exchanges.length];
		if (exchange === undefined || Buffer.compare(exchange.request, request) !== 0) {
			this.catchUp();
			exchange = { request, response: this.#backend(request) };
		}
		this.exchanges.push(exchange);
		return exchange.response;
	}

	/** Sends the skipped requests to the server. */
	catchUp(): void {
		if (this.#previous === undefined) return;
		this.#previous = undefined;
		for (const { request } of this.exchanges) this.#backend(request);
	}
}

import type { ForwardedRequest, Forwarder } from '@flotilla/http/proxy';
import type { LastingParts } from '../handler-parts.ts';
import { fixedLimits } from '../limits.ts';
import type { ProxyRoute } from '../proxy-route.ts';

interface MirrorParts extends LastingParts {
	readonly forwarder: Forwarder;
	readonly origin: string;
	readonly route: ProxyRoute;
}

/** Sends copies of requests to another service and drops its responses. Callers never notice how it fares. */
export class Mirror {
	readonly #parts: MirrorParts;
	#inFlight = 0;

	constructor(parts: MirrorParts) {
		this.#parts = parts;
	}

	/** Sends a copy of a request. */
	copy(request: ForwardedRequest, body?: Buffer): void {
		const isTooLarge = (body?.length ?? 0) > fixedLimits.mirroredBytes;
		if (isTooLarge || this.#inFlight >= fixedLimits.mirroredRequests) {
			this.#count('dropped');
			return;
		}
		this.#inFlight++;
		const { forwarder, origin, route } = this.#parts;
		forwarder
			.copy({ ...request, origin, body: body ?? null }, route.timeoutMs)
			.then(
				() => this.#count('sent'),
				() => this.#count('failed'),
			)
			.finally(() => {
				this.#inFlight--;
			});
	}

	/** Passes a body on, and sends a copy of its request once it is complete. */
	async *copyWith(request: ForwardedRequest, body: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
		const chunks: Buffer[] = [];
		let bytes = 0;
		for await (const chunk of body) {
			bytes += chunk.length;
			if (bytes > fixedLimits.mirroredBytes) chunks.length = 0;
			else chunks.push(chunk);
			yield chunk;
		}
		if (bytes > fixedLimits.mirroredBytes) this.#count('dropped');
		else this.copy(request, Buffer.concat(chunks));
	}

	#count(outcome: 'sent' | 'dropped' | 'failed'): void {
		const { fleet, route } = this.#parts;
		const labels = { 'http.route': route.address, outcome };
		const help = 'Copies of requests for a mirror.';
		fleet.telemetry.metrics.counter('http.mirrored_requests', help, labels).value++;
	}
}

import {
	type Bound,
	Budget,
	type Claim,
	type Client,
	type Holder,
	nodeHttp,
	takeWholeBody,
	tooLarge,
} from '@flotilla/http';
import { FlotillaError } from 'flotilla';
import type { BodySource, Outgoing } from './exchange.ts';
import { fixedLimits } from './limits.ts';

const empty = Buffer.alloc(0);

/** A request, its response, and the client that is charged for its body. */
interface Exchange {
	readonly request: BodySource;
	readonly response: Outgoing;
	readonly client: Client;
}

/**
 * Receives request bodies and bounds the memory of all of them together. When a body has no room, the oldest one of the
 * heaviest client goes first, if it waits for that client: neither slow senders, slow readers nor streams can keep others out.
 */
export class RequestBodies {
	readonly #budget: Budget;

	constructor(bytesMax: number) {
		this.#budget = new Budget(bytesMax, { displacesOldest: true });
	}

	/**
	 * Receives a body. Its memory counts until the end of the response.
	 *
	 * @param bytes The largest body that is accepted here.
	 * @throws {FlotillaError} `FLOTILLA_BODY_TOO_LARGE`; `FLOTILLA_OVERLOADED`: there is no room for it.
	 *   `FLOTILLA_CANCELLED`: the client has left.
	 */
	receive(exchange: Exchange, bytes: Bound): Promise<Buffer> {
		const { request, response } = exchange;
		// The client may have left while its credentials were checked. No event would come to free its place.
		if (request.aborted || response.destroyed) return Promise.reject(cancelled());
		// A small body that has arrived with its head needs neither a copy nor a claim.
		const isSmall =
			request instanceof nodeHttp.IncomingMessage &&
			request.readableLength <= Math.min(bytes.max, fixedLimits.unchargedBytes);
		const whole = isSmall ? takeWholeBody(request) : undefined;
		if (whole !== undefined) return Promise.resolve(whole);
		return new ArrivingBody(exchange, this.#budget, bytes).whole;
	}
}

/** Collects a body in one buffer. The sender's chunks may be tiny, and each would cost far more memory than it has bytes. */
class ArrivingBody implements Holder {
	readonly #exchange: Exchange;
	readonly #budget: Budget;
	readonly #bytes: Bound;
	/** The announced length, or else the bound. */
	readonly #bytesMax: number;
	readonly #received = Promise.withResolvers<Buffer>();
	#buffer = empty;
	#length = 0;
	#claim: Claim | undefined;
	#hasArrived = false;

	constructor(exchange: Exchange, budget: Budget, bytes: Bound) {
		this.#exchange = exchange;
		this.#budget = budget;
		this.#bytes = bytes;
		const { request, response } = exchange;
		const announced = Number(request.headers['content-length']);
		this.#bytesMax = Math.min(announced || Infinity, bytes.max);
		response.on('close', () => (this.#hasArrived ? this.#free() : this.#reject(cancelled())));
		request.on('error', (error) => this.#reject(error));
		if (announced > bytes.max) this.#reject(tooLarge(bytes));
		else request.on('data', this.#take);
		request.on('end', () => {
			// In HTTP/2, the half of a cancelled body ends like a whole one.
			if (request.aborted) return this.#reject(cancelled());
			this.#hasArrived = true;
			this.#received.resolve(this.#buffer.subarray(0, this.#length));
		});
	}

	get whole(): Promise<Buffer> {
		return this.#received.promise;
	}

	/** A body stays while its call is in progress. */
	isRevocable(): boolean {
		if (!this.#hasArrived) return true;
		return (
			this.#exchange.response.headersSent && this.#buffer.length > fixedLimits.lastingBodyBytes
		);
	}

	revoke(): void {
		this.#reject(noRoom());
		if (this.#hasArrived) this.#exchange.response.destroy();
	}

	readonly #take = (chunk: Buffer): void => {
		const needed = this.#length + chunk.length;
		if (needed > this.#buffer.length) {
			const size = Math.max(Math.min(2 * this.#buffer.length, this.#bytesMax), needed);
			const isTooLarge = needed > this.#bytes.max;
			if (isTooLarge || !this.#charge(size)) {
				this.#reject(isTooLarge ? tooLarge(this.#bytes) : noRoom());
				return;
			}
			const larger = Buffer.allocUnsafeSlow(size);
			this.#buffer.copy(larger, 0, 0, this.#length);
			this.#buffer = larger;
		}
		chunk.copy(this.#buffer, this.#length);
		this.#length = needed;
	};

	#charge(bytes: number): boolean {
		if (bytes <= fixedLimits.unchargedBytes) return true;
		if (this.#claim !== undefined) return this.#claim.resize(bytes);
		this.#claim = this.#budget.take(this.#exchange.client, bytes, this);
		return this.#claim !== undefined;
	}

	#reject(error: Error): void {
		this.#free();
		this.#received.reject(error);
	}

	#free(): void {
		this.#exchange.request.off('data', this.#take);
		this.#claim?.release();
		this.#buffer = empty;
	}
}

function cancelled(): FlotillaError {
	return new FlotillaError('FLOTILLA_CANCELLED', 'The client has left.', { effect: 'none' });
}

function noRoom(): FlotillaError {
	const message =
		'The bodies of the requests of this client use up its share of limits.bodiesBytes.';
	return new FlotillaError('FLOTILLA_OVERLOADED', message);
}

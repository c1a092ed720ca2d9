import type { IncomingMessage, ServerResponse } from 'node:http';
import { takeWholeBody, tooLarge } from '@flotilla/http';
import { FlotillaError } from 'flotilla';
import { InFlight } from 'flotilla/gateway';
import { fixedLimits } from './limits.ts';

const empty = Buffer.alloc(0);

/** Gives the memory of a body back, unless its call is in progress. */
type Evict = () => void;

/**
 * Receives request bodies and bounds the memory of all of them together. When it is full, the oldest body that
 * waits for its client goes first: neither slow senders, slow readers nor streams can keep others out.
 */
export class RequestBodies {
	readonly #bytesMax: number;
	/** The buffers of all requests in progress. */
	#bytes = 0;
	/** The oldest first. */
	readonly #evictable = new InFlight<Evict>();

	constructor(bytesMax: number) {
		this.#bytesMax = bytesMax;
	}

	/**
	 * Receives a body. Its memory counts until the end of the response.
	 *
	 * @param bytesMax The largest body that is accepted here.
	 * @throws {FlotillaError} `FLOTILLA_BODY_TOO_LARGE`; `FLOTILLA_OVERLOADED`: there is no room for it.
	 *   `FLOTILLA_CANCELLED`: the client has left.
	 */
	receive(request: IncomingMessage, response: ServerResponse, bytesMax: number): Promise<Buffer> {
		// The client may have left while its credentials were checked. No event would come to free its place.
		if (request.aborted) return Promise.reject(cancelled());
		const small = this.#takeSmall(request, response, bytesMax);
		return small === undefined
			? this.#collect(request, response, bytesMax)
			: Promise.resolve(small);
	}

	/** Takes a small body that has arrived with its head. It needs no copy, and nothing evicts it. */
	#takeSmall(
		request: IncomingMessage,
		response: ServerResponse,
		bytesMax: number,
	): Buffer | undefined {
		const size = request.readableLength;
		const room = Math.min(bytesMax, fixedLimits.lastingBodyBytes, this.#bytesMax - this.#bytes);
		const body = size > room || response.destroyed ? undefined : takeWholeBody(request);
		if (body === undefined) return undefined;
		this.#bytes += size;
		response.on('close', () => {
			this.#bytes -= size;
		});
		return body;
	}

	#collect(request: IncomingMessage, response: ServerResponse, bytesMax: number): Promise<Buffer> {
		const received = Promise.withResolvers<Buffer>();
		// The sender's chunks may be tiny, and each would cost far more memory than it has bytes.
		let buffer = empty;
		let length = 0;
		let hasArrived = false;
		const free = (): void => {
			this.#evictable.delete(evict);
			request.off('data', take);
			this.#bytes -= buffer.length;
			buffer = empty;
		};
		const reject = (error: Error): void => {
			free();
			received.reject(error);
		};
		const evict = (): void => {
			if (!hasArrived) reject(noRoom());
			else if (response.headersSent) {
				free();
				response.destroy();
			}
		};
		const take = (chunk: Buffer): void => {
			const needed = length + chunk.length;
			if (needed > buffer.length) {
				const size = Math.min(Math.max(2 * buffer.length, needed), bytesMax);
				const error = needed > bytesMax ? tooLarge(bytesMax) : this.#makeRoom(size, evict);
				if (error !== undefined) {
					reject(error);
					return;
				}
				const larger = Buffer.allocUnsafeSlow(size);
				buffer.copy(larger, 0, 0, length);
				this.#bytes += size - buffer.length;
				buffer = larger;
			}
			chunk.copy(buffer, length);
			length = needed;
		};
		this.#evictable.add(evict);
		response.on('close', free);
		request.on('error', reject);
		if (Number(request.headers['content-length']) > bytesMax) reject(tooLarge(bytesMax));
		else request.on('data', take);
		request.on('end', () => {
			// In HTTP/2, the half of a cancelled body ends like a whole one.
			if (request.aborted) return reject(cancelled());
			hasArrived = true;
			if (buffer.length <= fixedLimits.lastingBodyBytes) this.#evictable.delete(evict);
			received.resolve(buffer.subarray(0, length));
		});
		return received.promise;
	}

	/** Evicts other bodies until `bytes` more fit. Returns an error if that does not suffice. */
	#makeRoom(bytes: number, receiver: Evict): FlotillaError | undefined {
		if (this.#bytes + bytes <= this.#bytesMax) return undefined;
		for (const evict of this.#evictable.values()) {
			if (this.#bytes + bytes <= this.#bytesMax) break;
			if (evict !== receiver) evict();
		}
		return this.#bytes + bytes <= this.#bytesMax ? undefined : noRoom();
	}
}

function cancelled(): FlotillaError {
	return new FlotillaError('FLOTILLA_CANCELLED', 'The client has left.', { effect: 'none' });
}

function noRoom(): FlotillaError {
	const message = 'The bodies of all requests in progress use all the memory for them.';
	return new FlotillaError('FLOTILLA_OVERLOADED', message);
}

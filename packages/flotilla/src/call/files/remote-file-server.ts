import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import { backoffMs } from '../../host/backoff.ts';
import type { Clock } from '../../host/clock.ts';
import type { Peers } from '../../transport/discovery/peers.ts';
import type { Encodable } from '../../transport/frame-writer.ts';
import { isRetried } from '../retry.ts';
import { encodeFileRequest, type FileServer, filesHandler } from './file-server.ts';
import { fileTransferLimits } from './limits.ts';

const RETRY_FIRST_MS = 100;
const RETRY_MAX_MS = 1_000;

/** Reaches the buckets of services in other processes, over the connections that carry their calls. */
export class RemoteFileServers {
	readonly #peers: Peers;
	readonly #clock: Clock;
	#freeBytes: number = fileTransferLimits.inFlightBytes;
	/** Each belongs to an open request, and those are bounded. */
	readonly #waiting: { readonly bytes: number; readonly begin: () => void }[] = [];

	constructor(peers: Peers, clock: Clock) {
		this.#peers = peers;
		this.#clock = clock;
	}

	of(service: string): FileServer {
		const ask = async (method: string, request: object, bytes?: Uint8Array) => {
			const body = encodeFileRequest({ service, method, request }, bytes);
			const response = await this.#request(service, body, bytes?.length ?? 0);
			return JSON.parse(new TextDecoder().decode(response));
		};
		return {
			service,
			write: (request, bytes) => ask('write', request, bytes),
			discard: (request) => ask('discard', request),
			grantOf: (request) => ask('grantOf', request),
			read: async (request) => [
				await this.#request(
					service,
					encodeFileRequest({ service, method: 'read', request }),
					request.length,
				),
			],
		};
	}

	async #request(service: string, body: Encodable, bytes: number): Promise<Uint8Array> {
		for (let attempts = 1; ; attempts++) {
			await this.#enter(bytes);
			try {
				return await this.#peers.request({ service }, filesHandler, body);
			} catch (cause) {
				if (!isFlotillaError(cause) || !isRetried(cause.code)) throw cause;
				// Whatever has become of the part, no command has run.
				if (attempts >= fileTransferLimits.attempts) {
					const message = `The bucket of '${service}' cannot be reached (${cause.code}).`;
					throw new FlotillaError('FLOTILLA_UNAVAILABLE', message, { cause });
				}
			} finally {
				this.#leave(bytes);
			}
			const delayMs = backoffMs(attempts, RETRY_FIRST_MS, RETRY_MAX_MS);
			await new Promise<void>((resolve) => this.#clock.setTimer(delayMs, resolve));
		}
	}

	#enter(bytes: number): Promise<void> {
		return new Promise((begin) => {
			this.#waiting.push({ bytes, begin });
			this.#leave(0);
		});
	}

	#leave(bytes: number): void {
		this.#freeBytes += bytes;
		for (
			let [next] = this.#waiting;
			next && next.bytes <= this.#freeBytes;
			[next] = this.#waiting
		) {
			this.#waiting.shift();
			this.#freeBytes -= next.bytes;
			next.begin();
		}
	}
}

import { hash, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Http2ServerRequest } from 'node:http2';
import { createGunzip } from 'node:zlib';
import { FlotillaError, isFlotillaError } from 'flotilla';
import { limits } from '../limits.ts';
import { type Signal, waitedHeader } from '../otlp/messages.ts';
import { Allowance } from './allowance.ts';
import type { StoreThread } from './store-thread.ts';

/** A request of OTLP, by HTTP or gRPC. */
export interface Incoming {
	readonly signal: Signal;
	readonly format: 'json' | 'protobuf' | 'grpc';
	readonly request: IncomingMessage | Http2ServerRequest;
}

/** The bytes before a message of gRPC: whether it is compressed, and its length. */
export const frameHeadBytes = 5;
/** A request counts as this much more than its body, so that empty ones are bounded too. */
const requestBytes = 16_384;

/** Admits requests, reads their bodies within the limits, and hands them to the store. */
export class Intake {
	readonly #thread: StoreThread;
	readonly #token: string | undefined;
	readonly #bytes = new Allowance(limits.bodiesBytes);

	constructor(thread: StoreThread, token: string | undefined) {
		this.#thread = thread;
		this.#token = token;
	}

	/** Resolves after the commit; with the refusal if nothing was kept. */
	async take(incoming: Incoming): Promise<FlotillaError | undefined> {
		const { signal, format, request } = incoming;
		const address = request.socket.remoteAddress ?? '';
		let heldBytes = 0;
		const hold = (bytes: number): void => {
			if (!this.#bytes.take(address, bytes)) {
				throw new FlotillaError('FLOTILLA_RATE_LIMITED', 'The collector holds too many requests.');
			}
			heldBytes += bytes;
		};
		try {
			this.#admit(request.headers);
			hold(requestBytes);
			const body = await unpackedBody(incoming, hold);
			const claimedMs = Number(request.headers[waitedHeader]) || 0;
			const waitedMs = Math.min(Math.max(0, claimedMs), limits.keepMs);
			await this.#thread.call('receive', { signal, body, isJson: format === 'json' }, waitedMs);
			return undefined;
		} catch (error) {
			if (isFlotillaError(error)) return error;
			return new FlotillaError(
				'FLOTILLA_REQUEST_MALFORMED',
				`The body cannot be read: ${(error as Error).message}.`,
			);
		} finally {
			this.#bytes.give(address, heldBytes);
		}
	}

	#admit({ origin, authorization = '' }: IncomingHttpHeaders): void {
		// Any page in a developer's browser can reach the loopback interface.
		if (origin !== undefined)
			throw new FlotillaError('FLOTILLA_FORBIDDEN', 'The collector takes nothing from browsers.');
		const digest = (text: string): Buffer => hash('sha256', text, 'buffer');
		if (
			this.#token === undefined ||
			timingSafeEqual(digest(authorization), digest(`Bearer ${this.#token}`))
		)
			return;
		throw new FlotillaError(
			'FLOTILLA_UNAUTHENTICATED',
			'The collector needs its token: OTEL_EXPORTER_OTLP_HEADERS=authorization=Bearer%20TOKEN.',
		);
	}
}

async function unpackedBody(
	{ format, request }: Incoming,
	hold: (bytes: number) => void,
): Promise<Buffer> {
	const read = async (chunks: AsyncIterable<Buffer>, bytesMax: number): Promise<Buffer> => {
		const all: Buffer[] = [];
		let sizeBytes = 0;
		for await (const chunk of chunks) {
			sizeBytes += chunk.length;
			if (sizeBytes > bytesMax) {
				throw new FlotillaError(
					'FLOTILLA_BODY_TOO_LARGE',
					`The body has more than ${bytesMax} bytes. Send smaller batches.`,
				);
			}
			hold(chunk.length);
			all.push(chunk);
		}
		return Buffer.concat(all);
	};
	const headBytes = format === 'grpc' ? frameHeadBytes : 0;
	const sent = await read(
		request.iterator({ destroyOnReturn: false }),
		headBytes + limits.packedBytes,
	);
	const packed = sent.subarray(headBytes);
	if (format === 'grpc' && (sent.length < headBytes || sent.readUInt32BE(1) !== packed.length)) {
		throw new Error('it must have exactly one whole message');
	}
	const { headers } = request;
	const encoding =
		format === 'grpc' ? sent[0] && headers['grpc-encoding'] : headers['content-encoding'];
	if (!encoding || encoding === 'identity') return packed;
	if (encoding === 'gzip') return read(createGunzip().end(packed), limits.unpackedBytes);
	throw new FlotillaError(
		'FLOTILLA_CONTENT_TYPE_UNSUPPORTED',
		'The only supported compression is gzip.',
	);
}

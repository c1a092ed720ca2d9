import { hash, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import type { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { Budget, unsupported } from '@flotilla/http';
import { FRAME_HEAD_BYTES, type GrpcCall } from '@flotilla/http/grpc';
import { FlotillaError, isFlotillaError } from 'flotilla';
import { type Tokens, tokensOf } from 'flotilla/internal';
import { limits } from '../limits.ts';
import { type Signal, waitedHeader } from '../otlp/messages.ts';
import type { StoreThread } from './store-thread.ts';

/** A request of OTLP, by HTTP or gRPC. */
export interface Incoming {
	readonly signal: Signal;
	readonly format: 'json' | 'protobuf';
	/** The address of the sender; `undefined` if it has left. */
	readonly address: string | undefined;
	readonly headers: IncomingHttpHeaders;
	readonly body: Readable;
	/** Present if the request came by gRPC. */
	readonly call?: GrpcCall;
}

/** A request counts as this much more than its body, so that empty ones are bounded too. */
const requestBytes = 16_384;

/** Admits requests, reads their bodies within the limits, and hands them to the store. */
export class Intake {
	readonly #thread: StoreThread;
	readonly #token: Tokens | undefined;
	readonly #bytes = new Budget(limits.bodiesBytes, { shareMax: limits.bodiesBytes / 2 });

	constructor(thread: StoreThread, token: Tokens | undefined) {
		this.#thread = thread;
		this.#token = token;
	}

	/** Resolves after the commit; with the rejection if nothing was kept. */
	async take(incoming: Incoming): Promise<FlotillaError | undefined> {
		const { signal, format, address = '', headers } = incoming;
		const claim = this.#bytes.take({ address }, 0);
		let heldBytes = 0;
		const hold = (bytes: number): void => {
			if (!claim?.resize(heldBytes + bytes)) {
				throw new FlotillaError('FLOTILLA_RATE_LIMITED', 'The collector holds too many requests.');
			}
			heldBytes += bytes;
		};
		try {
			this.#admit(headers);
			hold(requestBytes);
			const body = await unpackedBody(incoming, hold);
			const claimedMs = Number(headers[waitedHeader]) || 0;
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
			claim?.release();
		}
	}

	#admit({ origin, authorization = '' }: IncomingHttpHeaders): void {
		// Any page in a developer's browser can reach the loopback interface.
		if (origin !== undefined)
			throw new FlotillaError('FLOTILLA_FORBIDDEN', 'The collector takes nothing from browsers.');
		const digest = (text: string): Buffer => hash('sha256', text, 'buffer');
		const isSent = (token: string): boolean =>
			timingSafeEqual(digest(authorization), digest(`Bearer ${token}`));
		if (this.#token === undefined || tokensOf(this.#token).some(isSent)) return;
		throw new FlotillaError(
			'FLOTILLA_UNAUTHENTICATED',
			'The collector needs its token: OTEL_EXPORTER_OTLP_HEADERS=authorization=Bearer%20TOKEN.',
		);
	}
}

async function unpackedBody(
	{ headers, body, call }: Incoming,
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
	const sent = await read(
		body.iterator({ destroyOnReturn: false }),
		(call === undefined ? 0 : FRAME_HEAD_BYTES) + limits.packedBytes,
	);
	const { message, isGzipped } = call?.onlyMessage(sent, limits.packedBytes) ?? {
		message: sent,
		isGzipped: hasGzipBody(headers),
	};
	return isGzipped ? read(createGunzip().end(message), limits.unpackedBytes) : message;
}

function hasGzipBody({ 'content-encoding': encoding }: IncomingHttpHeaders): boolean {
	if (!encoding || encoding === 'identity') return false;
	return encoding === 'gzip' || unsupported('The only supported compression is gzip.');
}

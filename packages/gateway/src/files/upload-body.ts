import { type Bound, type Claim, type Holder, tooLarge } from '@flotilla/http';
import { FlotillaError } from 'flotilla';
import type { HandlerParts } from '../handler-parts.ts';
import { fixedLimits } from '../limits.ts';
import type { RequestContext } from '../request-context.ts';

/**
 * The body of an upload, which arrives no faster than the bucket takes it. It may last longer than `requestTimeoutMs`, as long
 * as it makes progress.
 */
export class UploadBody implements Holder, Disposable {
	readonly #context: RequestContext;
	readonly #parts: HandlerParts;
	readonly #bytes: Bound;
	readonly #chunks: Buffer[] = [];
	#receivedBytes = 0;
	/** The bytes since the last check of its pace, and how long the client has taken for them. */
	#recent = { bytes: 0, waitedMs: 0 };
	#hasEnded = false;
	#failure: Error | undefined;
	#wake: () => void = () => {};
	#claim: Claim | undefined;

	/** @throws {FlotillaError} `FLOTILLA_BODY_TOO_LARGE` */
	constructor(context: RequestContext, parts: HandlerParts, bytes: Bound) {
		this.#context = context;
		this.#parts = parts;
		this.#bytes = bytes;
		const { request, response } = context;
		if (Number(request.headers['content-length']) > bytes.max) throw tooLarge(bytes);
		if (request.aborted || response.destroyed) throw cancelled();
		request.isUploading = true;
		response.on('close', () => this.fail(cancelled()));
		request.on('error', () => this.fail(cancelled()));
		request.on('end', () => {
			// In HTTP/2, the half of a cancelled body ends like a whole one.
			if (request.aborted) this.fail(cancelled());
			this.#hasEnded = true;
			this.#wake();
		});
		request.on('data', this.#take);
		if (request.awaitsContinue) response.writeContinue();
	}

	/**
	 * Returns the next chunk; `undefined` at the end.
	 *
	 * @throws {FlotillaError} `FLOTILLA_BODY_TOO_LARGE`, `FLOTILLA_REQUEST_TIMEOUT`, `FLOTILLA_CANCELLED`, `FLOTILLA_OVERLOADED`
	 */
	async next(): Promise<Buffer | undefined> {
		if (this.#chunks.length === 0) this.#context.request.resume();
		await this.until(() => this.#chunks.length > 0 || this.#hasEnded);
		return this.#chunks.shift();
	}

	async *[Symbol.asyncIterator](): AsyncGenerator<Buffer> {
		for (let chunk = await this.next(); chunk !== undefined; chunk = await this.next()) yield chunk;
	}

	/** Waits for a condition, which is checked after each `wake`. The time counts as the client's. Throws like `next`. */
	async until(holds: () => boolean): Promise<void> {
		const { clock } = this.#parts.fleet.host;
		while (this.#failure === undefined && !holds()) {
			const recent = this.#recent;
			const startMs = clock.monotonicMs();
			const timer = clock.setTimer(this.#parts.limits.requestTimeoutMs - recent.waitedMs, () =>
				this.fail(new FlotillaError('FLOTILLA_REQUEST_TIMEOUT', 'The upload arrived too slowly.')),
			);
			await new Promise<void>((resolve) => {
				this.#wake = resolve;
			});
			timer.cancel();
			recent.waitedMs += clock.monotonicMs() - startMs;
		}
		if (this.#failure !== undefined) throw this.#failure;
	}

	wake(): void {
		this.#wake();
	}

	fail(error: Error): void {
		this.#failure ??= error;
		this.#wake();
	}

	/** Charges the memory that the upload holds to its client. */
	reserve(bytes: number): void {
		if (bytes <= fixedLimits.unchargedBytes || this.#claim?.resize(bytes)) return;
		if (this.#claim !== undefined) throw noRoom();
		this.#claim = this.#parts.budgets.uploadBytes.take(this.#context.client, bytes, this);
		if (this.#claim === undefined) throw noRoom();
	}

	revoke(): void {
		this.fail(noRoom());
	}

	[Symbol.dispose](): void {
		const { request } = this.#context;
		request.isUploading = false;
		request.off('data', this.#take);
		this.#claim?.release();
	}

	readonly #take = (chunk: Buffer): void => {
		this.#receivedBytes += chunk.length;
		if (this.#receivedBytes > this.#bytes.max) this.fail(tooLarge(this.#bytes));
		this.#recent.bytes += chunk.length;
		if (this.#recent.bytes >= fixedLimits.uploadProgressBytes)
			this.#recent = { bytes: 0, waitedMs: 0 };
		if (this.#chunks.push(chunk) > 1) this.#context.request.pause();
		this.#wake();
	};
}

function cancelled(): FlotillaError {
	return new FlotillaError('FLOTILLA_CANCELLED', 'The client has left.', { effect: 'none' });
}

function noRoom(): FlotillaError {
	const message = 'The uploads of this client use up its share of limits.uploadsBytes.';
	return new FlotillaError('FLOTILLA_OVERLOADED', message);
}

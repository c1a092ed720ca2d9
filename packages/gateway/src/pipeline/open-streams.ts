import { Budget } from '@flotilla/http';
import { FlotillaError, type Principal } from 'flotilla';
import type { Clock, Timer } from 'flotilla/engine';
import { InFlight } from 'flotilla/internal';
import { clientOf } from '../budgets/client.ts';
import { fixedLimits, type GatewayLimits } from '../limits.ts';
import { withTimeout } from '../with-timeout.ts';

/** The client that reads a stream. */
export interface StreamReader {
	readonly principal: Principal | undefined;
	/** Its address. */
	readonly address: string;
	/** When its credentials expire, in milliseconds since 1970. */
	readonly expiresAtMs: number;
	/** Verifies its credentials again. Never rejects. */
	readonly isWithdrawn: () => Promise<boolean>;
}

/** The streaming results that clients of a gateway are reading, by any protocol. */
export class OpenStreams {
	readonly #clock: Clock;
	readonly #open = new InFlight<OpenStream>();
	readonly #budget: Budget;
	#ending = false;

	constructor(clock: Clock, { streams }: Pick<GatewayLimits, 'streams'>) {
		this.#clock = clock;
		this.#budget = new Budget(streams);
	}

	/**
	 * Opens a streaming result. Waits a moment for the first value, so that an early failure still becomes a
	 * response with a status.
	 *
	 * @throws {FlotillaError} `FLOTILLA_OVERLOADED`: the client has its share of the streams, or the gateway closes.
	 */
	async open(values: AsyncIterable<unknown>, reader: StreamReader): Promise<OpenStream> {
		const client = clientOf(reader.address, reader.principal);
		const revoke = (): void => stream.fail(tooMany());
		const claim = this.#ending ? undefined : this.#budget.take(client, 1, { revoke });
		if (claim === undefined) throw tooMany();
		const stream = new OpenStream(this.#clock, values, reader, () => {
			this.#open.delete(stream);
			claim.release();
		});
		this.#open.add(stream);
		await stream.begin();
		return stream;
	}

	/** Ends all streams and rejects new ones. */
	end(): void {
		this.#ending = true;
		for (const stream of this.#open.values()) stream.fail(closing());
	}
}

/**
 * The values of one streaming result. Fails with `FLOTILLA_UNAUTHENTICATED` when the credentials of its reader
 * expire or are withdrawn, and with `FLOTILLA_UNAVAILABLE` when the gateway closes, so that neither looks like the end of the
 * values. Call `return` when the client has left.
 */
export class OpenStream implements AsyncIterableIterator<unknown> {
	readonly #clock: Clock;
	readonly #reader: AsyncIterator<unknown>;
	readonly #client: StreamReader;
	readonly #closed: () => void;
	#first: Promise<IteratorResult<unknown>> | undefined;
	#expiry: Timer | undefined;
	#failure: FlotillaError | undefined;

	constructor(
		clock: Clock,
		values: AsyncIterable<unknown>,
		client: StreamReader,
		closed: () => void,
	) {
		this.#clock = clock;
		this.#reader = values[Symbol.asyncIterator]();
		this.#client = client;
		this.#closed = closed;
	}

	/** Waits a moment for the first value. Rejects if the stream fails within that time. */
	async begin(): Promise<void> {
		this.#watchExpiry();
		this.#first = this.#next();
		await withTimeout(this.#clock, fixedLimits.firstEventMs, this.#first);
	}

	next(): Promise<IteratorResult<unknown>> {
		const next = this.#first ?? this.#next();
		this.#first = undefined;
		return next;
	}

	async return(): Promise<IteratorResult<unknown>> {
		this.#close();
		return { done: true, value: undefined };
	}

	/** Ends the stream with an error. */
	fail(error: FlotillaError): void {
		this.#failure ??= error;
		this.#close();
	}

	[Symbol.asyncIterator](): this {
		return this;
	}

	#next(): Promise<IteratorResult<unknown>> {
		return this.#reader.next().then(this.#pass, this.#reject);
	}

	readonly #pass = (next: IteratorResult<unknown>): IteratorResult<unknown> => {
		// A stream that was closed in the meantime has ended for its reader too.
		if (this.#failure !== undefined) this.#reject(this.#failure);
		if (next.done) this.#close();
		return next;
	};

	readonly #reject = (error: unknown): never => {
		this.#close();
		throw error;
	};

	#close(): void {
		this.#expiry?.cancel();
		this.#closed();
		this.#reader.return?.().catch(() => {});
	}

	#watchExpiry(): void {
		if (this.#client.principal === undefined) return;
		const validMs = this.#client.expiresAtMs - this.#clock.wallMs();
		if (validMs <= 0) {
			this.fail(expired());
			return;
		}
		// The wall clock may jump in the meantime.
		const waitMs = Math.min(validMs, fixedLimits.expiryCheckMs);
		this.#expiry = this.#clock.setTimer(waitMs, async () => {
			this.#watchExpiry();
			if (await this.#client.isWithdrawn()) this.fail(withdrawn());
		});
	}
}

function tooMany(): FlotillaError {
	const message = 'The open streams of this client use up its share of limits.streams.';
	return new FlotillaError('FLOTILLA_OVERLOADED', message);
}

function expired(): FlotillaError {
	return new FlotillaError('FLOTILLA_UNAUTHENTICATED', 'The bearer token has expired.');
}

function withdrawn(): FlotillaError {
	return new FlotillaError('FLOTILLA_UNAUTHENTICATED', 'The credentials have been withdrawn.');
}

function closing(): FlotillaError {
	return new FlotillaError('FLOTILLA_UNAVAILABLE', 'The gateway is closing its streams.');
}

/**
 * Byte streams between machines. A stream preserves order, but may split and join chunks, and may
 * break at any time. Its user must add framing.
 *
 * Invalid TLS options reject with `FLOTILLA_CONFIGURATION`.
 */
export interface Network {
	/**
	 * Binds an address. Rejects with `FLOTILLA_ADDRESS_IN_USE` or `FLOTILLA_ADDRESS_UNAVAILABLE`;
	 * nothing is bound then.
	 *
	 * @param accept Called for every connection. Must call `start` on the stream before it returns,
	 * or the stream is destroyed.
	 */
	listen(options: ListenOptions, accept: (stream: ByteStream) => void): Promise<Listener>;

	/**
	 * Connects to an address. Rejects with `FLOTILLA_CONNECTION_FAILED` if there is no response
	 * within `timeoutMs`.
	 *
	 * With TLS 1.3, a rejected client certificate shows only later, when the stream closes. To know
	 * that the server accepts the client, wait for its first message.
	 */
	connect(options: ConnectOptions): Promise<ByteStream>;
}

/** An address to listen on or connect to. */
export interface Address {
	/** A host name or an IP address. */
	readonly host: string;
	/** 0 to 65_535. Listening on 0 lets the operating system choose. */
	readonly port: number;
}

export interface ListenOptions extends Address {
	readonly tls?: TlsOptions;
}

export interface ConnectOptions extends Address {
	readonly tls?: TlsOptions;
	/** 1 to 600_000. Default: 10_000. */
	readonly timeoutMs?: number;
}

/** PEM texts. With `authority`, both sides must present a certificate that it has signed. */
export interface TlsOptions {
	readonly certificate?: string;
	readonly privateKey?: string;
	readonly authority?: string;
	/**
	 * The name to verify in the server's certificate. Default: `host`. A name with `://`, such as
	 * `spiffe://shop/orders`, is compared with the URI names; `spiffe://shop/` stands for all of that domain.
	 */
	readonly serverName?: string;
	/** Calls `listener` with renewed texts, which a listening side then uses, until the function that it returns is called. */
	readonly onRenewal?: (listener: (renewed: TlsOptions) => void) => () => void;
}

/** The verified identity of the other side; absent on plain connections. */
export interface PeerIdentity {
	/** The subject alternative names of its certificate, such as `URI:spiffe://shop/orders`. */
	readonly names: readonly string[];
	/** SHA-256 of the certificate, lower-case hexadecimal. */
	readonly fingerprint: string;
	/** The certificate as PEM. */
	readonly certificate: string;
}

export interface Listener {
	/** The actual address, with the port that the operating system chose. */
	readonly address: Address;
	/** Stops listening. Accepted connections stay open and belong to their owner. */
	close(): Promise<void>;
}

export interface ByteStream {
	readonly remote: Address;
	/** The address of this end; absent in a simulation. */
	readonly local?: Address;
	readonly peer?: PeerIdentity;
	/**
	 * Starts the stream. The owner must call it exactly once, before it returns or awaits anything.
	 */
	start(handlers: ByteStreamHandlers): void;
	/**
	 * Queues bytes, which then belong to the stream. Returns `false` when more than 1 MiB is queued:
	 * wait for `drain`. Drops bytes written after the end. Each write may cost a system call, so join small ones.
	 */
	write(bytes: Uint8Array): boolean;
	/**
	 * Stops or restarts `data`, which slows the other side down. A paused stream may not notice that
	 * the other side is gone.
	 */
	pause(): void;
	resume(): void;
	/**
	 * Sends the queued bytes, then ends. There are no half-open streams: when the other side ends,
	 * this side sends its queue and ends, too.
	 */
	end(): void;
	/** Drops the queued bytes and ends both directions immediately. */
	destroy(): void;
}

export interface ByteStreamHandlers {
	data(bytes: Uint8Array): void;
	/** The queue has drained; `write` accepts more. */
	drain?(): void;
	/**
	 * Called once, after all other events. Has an error if the stream broke, and none if both sides
	 * ended.
	 */
	closed(error?: Error): void;
}

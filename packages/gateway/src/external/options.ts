type HeaderValues = Readonly<Record<string, string>>;

/** The address of an external API, and the limits on calls to it in each process. */
export interface ExternalApiOptions {
	/** The default of the setting `url`, such as `https://api.github.com`. It may end with the `prefix` of the contract. */
	readonly url?: string;
	/** Default: `http` if each operation has a route and the contract has no `grpc`. Otherwise `grpc`. */
	readonly protocol?: 'http' | 'grpc';
	/** Further headers or metadata. A function runs for each attempt, so it can supply a token that expires. */
	readonly headers?: HeaderValues | (() => HeaderValues | Promise<HeaderValues>);
	/** The most calls in flight; further ones fail with `FLOTILLA_OVERLOADED`. Jobs may use half. Default: 100. */
	readonly concurrency?: number;
	/** How often a failed query, or a command with `idempotent` or `deduplicatedBy`, is retried. Default: 2. */
	readonly retries?: number;
	/** The time after which an attempt of such an operation counts as failed, in milliseconds. Default: the timeout of the call. */
	readonly attemptTimeoutMs?: number;
	/** The largest body or gRPC message that the server may send. Default: 16_777_216. */
	readonly responseBytes?: number;
}

/** The settings of an external API, after their validation. */
export interface ExternalSettings {
	readonly url: string;
	readonly token?: string | undefined;
}

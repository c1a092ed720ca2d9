import type { Operation } from '../contract/compile-operations.ts';
import type { Contract } from '../contract/contract.ts';
import { definitionOf } from '../contract/definition-of.ts';
import type { Schema } from '../contract/schema.ts';
import type { ResilienceOptions } from './resilient.ts';

/** A server that is not built on Flotilla, as an entry of an app: a result of `externalApi()` from `@flotilla/gateway/external`. */
export interface ExternalApi {
	readonly '~flotilla': 'external-api';
	readonly contract: Contract;
	/** The schema of its settings, such as its URL. */
	readonly settings: Schema;
	readonly resilience: ResilienceOptions;
	/** Called at the start of each process with a service that needs the contract. It makes no connection yet. */
	readonly open: (settings: never) => Promise<ExternalClient>;
}

/** The HTTP or gRPC server that implements a service: see `externalService()` from `@flotilla/gateway/external-service`. */
export interface ExternalServer {
	/** The contract as the server sees it: over HTTP each operation has a route, and commands take an idempotency key. */
	readonly contract: Contract;
	readonly protocol: 'http' | 'grpc';
	readonly command: readonly string[] | undefined;
	readonly image: string | undefined;
	/** Returns the handlers of the service with another client in place of the server, for simulations. */
	readonly handlersThrough: (client: ExternalClient) => object;
}

/** One attempt of a call of an external API. */
export interface ExternalRequest {
	readonly operation: Operation;
	/** Valid JSON without defaults, which are the server's business. */
	readonly input: unknown;
	/** The trace context, and perhaps the idempotency key. */
	readonly headers: Readonly<Record<string, string>>;
	/** `Infinity` for a stream without a deadline. */
	readonly timeoutMs: number;
	readonly signal: AbortSignal;
}

/**
 * Speaks the protocol of an external API, and never retries. Results are JSON that the caller validates. It fails with a declared
 * error, an error of the platform, or any other error for a broken connection.
 */
export interface ExternalClient {
	send(request: ExternalRequest): Promise<unknown>;
	stream(request: ExternalRequest): AsyncIterable<unknown>;
	close(): void;
}

/** Whether an external API may get a request of an operation twice. */
export function isSafeToRepeat(contract: Contract, operation: Operation): boolean {
	return (
		operation.kind === 'query' ||
		operation.idempotent ||
		definitionOf(contract, operation).deduplicatedBy !== undefined
	);
}

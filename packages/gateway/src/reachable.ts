import type { Operation } from 'flotilla/internal';

/** The aim of a request: an operation, or a route beside the contracts, which has no kind. */
export interface Reachable {
	readonly address: string;
	/** `public`, or the required scope. */
	readonly auth: string | undefined;
	readonly kind?: Operation['kind'];
	readonly idempotent?: boolean;
	readonly timeoutMs?: number | undefined;
}

import type { RequestContext } from '../request-context.ts';
import { respondWithProblem } from './problem-response.ts';

/**
 * Responds to the requests that admission control rejects in one turn of the event loop, all at its end. Written between
 * the reading of others, each response wakes a proxy on the same machine again, which doubles the cost of its write.
 */
export class ShedRequests {
	readonly #waiting: { readonly context: RequestContext; readonly error: unknown }[] = [];

	add(context: RequestContext, error: unknown): void {
		// Not `clock.defer`: that waits while connections are accepted, and clients would open even more.
		if (this.#waiting.length === 0) setImmediate(() => this.#respond());
		this.#waiting.push({ context, error });
	}

	#respond(): void {
		for (const { context, error } of this.#waiting.splice(0)) respondWithProblem(context, error);
	}
}

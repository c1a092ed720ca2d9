import type { FollowOptions } from 'flotilla/engine';
import { type Connection, NOT_FOUND } from './connection.ts';

const CHECK_MS = 5_000;
/** The server logs each request for a queue that is missing. */
const MISSING_CHECK_MS = 600_000;

/** Watches the queue to which the server moves the messages that it drops. It leaves them there, for an operator. */
export class DeadLetters {
	readonly #queue: string;
	#known = 0;
	#dueMs = 0;

	constructor(queue: string) {
		this.#queue = queue;
	}

	/** Reports new dead letters, if a check is due. */
	async check(connection: Connection, onDropped: FollowOptions['onDropped']): Promise<void> {
		if (performance.now() < this.#dueMs) return;
		const found = await connection
			.unless(NOT_FOUND, (channel) => channel.checkQueue(this.#queue))
			.catch(unlessDenied);
		this.#dueMs = performance.now() + (found === undefined ? MISSING_CHECK_MS : CHECK_MS);
		const added = (found?.messageCount ?? 0) - this.#known;
		this.#known += added;
		if (added <= 0) return;
		onDropped?.(
			added,
			`They are in the queue '${this.#queue}', and their header x-death has the reason. Move them back, or purge that queue.`,
		);
	}
}

const ACCESS_DENIED = 403;

/** A user with permissions for one queue can still read that one. */
function unlessDenied(error: { readonly code?: unknown }): undefined {
	if (error.code !== ACCESS_DENIED) throw error;
}

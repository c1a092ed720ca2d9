import { Session } from './session.ts';

/** A server takes 60 connections from one address, unless it is configured otherwise. */
const SESSIONS_MAX = 4;

/** The sessions of one service: one for each lifetime of claims, because a node lives as long as its session. */
export class Sessions {
	readonly #servers: string;
	/** By the timeouts that they asked for. */
	readonly #open = new Map<number, Session>();
	#isClosed = false;

	constructor(servers: string) {
		this.#servers = servers;
	}

	/** The session with this timeout; beyond the limit, that with the nearest one. */
	lasting(timeoutMs: number): Session {
		if (this.#isClosed) throw new Error('The locks on ZooKeeper are closed.');
		for (const [key, { hasEnded }] of this.#open) if (hasEnded) this.#open.delete(key);
		if (!this.#open.has(timeoutMs) && this.#open.size < SESSIONS_MAX) {
			this.#open.set(timeoutMs, new Session(this.#servers, timeoutMs));
		}
		const distance = ([key]: readonly [number, Session]): number => Math.abs(key - timeoutMs);
		return [...this.#open].reduce((best, one) => (distance(one) < distance(best) ? one : best))[1];
	}

	close(): void {
		this.#isClosed = true;
		for (const session of this.#open.values()) session.end();
	}
}

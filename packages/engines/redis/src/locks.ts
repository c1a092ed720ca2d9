import { setTimeout as sleep } from 'node:timers/promises';
import {
	decodeClaim,
	encodeClaim,
	type LockClaim,
	type LockQueues,
	type LockTicket,
	type QueuedClaim,
} from 'flotilla/engine';
import { hostLimits } from 'flotilla/internal';
import { RedisConnection } from './connection.ts';
import { HOLDER, LIST, LOCK_KEYS, RELEASE, RENEW, TAKE } from './lock-scripts.ts';

/** The locks of one service on one Redis server. Claims expire by the wall clock of that server. */
export class RedisLocks implements LockQueues {
	readonly #keys: readonly string[];
	readonly #scripts: RedisConnection;
	readonly #messages: RedisConnection;
	/** Wakes a waiter, by the id of its claim. */
	readonly #delays = new Map<string, AbortController>();
	#isClosed = false;

	constructor(url: string, prefix: string) {
		this.#keys = LOCK_KEYS.map((key) => `${prefix}${key}`);
		this.#scripts = new RedisConnection(url);
		this.#messages = new RedisConnection(url, (id) => this.#delays.get(id)?.abort());
	}

	ticket(claim: LockClaim): LockTicket {
		const values = [claim.id, encodeURIComponent(claim.name), `${claim.ttlMs}`];
		return {
			take: async () => {
				const place = await this.#run(TAKE, [...values, encodeClaim(claim)]);
				const [token, ahead] = place as readonly [string, number];
				return { token: Number(token), ahead };
			},
			wait: (signal) =>
				this.#wait(claim.id, values, signal).finally(() => this.#delays.delete(claim.id)),
			renew: async () => (await this.#run(RENEW, values)) === 1,
			release: async () => void (await this.#run(RELEASE, values)),
		};
	}

	async list(): Promise<readonly QueuedClaim[]> {
		return ((await this.#run(LIST, [])) as readonly string[]).map((entry) => {
			const [, token, , ...json] = entry.split(' ');
			return { ...decodeClaim(json.join(' ')), token: Number(token) };
		});
	}

	async close(): Promise<void> {
		this.#isClosed = true;
		this.#scripts.close();
		this.#messages.close();
	}

	/** A waiter also polls: a message may get lost, and only a script drops a dead holder. */
	async #wait(id: string, values: readonly string[], signal: AbortSignal): Promise<void> {
		for (;;) {
			signal.throwIfAborted();
			const woken = new AbortController();
			this.#delays.set(id, woken);
			if (!this.#isClosed) await this.#messages.subscribe(this.#keys[0] as string);
			if ((await this.#run(HOLDER, values)) === id) return;
			const early = { signal: AbortSignal.any([signal, woken.signal]) };
			await sleep(hostLimits.lockPollIntervalMs, undefined, early).catch(() => {});
		}
	}

	async #run(script: string, values: readonly string[]): Promise<unknown> {
		if (this.#isClosed) throw new Error('The locks on Redis are closed.');
		return this.#scripts.run(script, this.#keys, values);
	}
}

import { Budget, type Claim, type Client, type Holder } from '@flotilla/http';
import { InFlight } from 'flotilla/internal';
import { fixedLimits } from '../limits.ts';

/** A request that has a connection. */
interface Use {
	readonly client: Client;
	readonly holder: Holder;
	readonly sinceMs: number;
	claim: Claim | undefined;
}

/**
 * The connections of one proxy route. Half of them are for new requests, and half for lasting ones: long polls, slow
 * downloads and half-sent bodies. So those cannot keep quick requests out, not even those of the same client.
 *
 * A request moves to the second half only when a new one needs its place. If it finds no room there, it ends.
 */
export class UpstreamConnections {
	readonly #ofNew: Budget;
	readonly #ofLasting: Budget;
	/** The requests in the first half, oldest first. */
	readonly #new = new InFlight<Use>();

	constructor(connections: number) {
		this.#ofNew = new Budget(Math.ceil(connections / 2));
		this.#ofLasting = new Budget(Math.floor(connections / 2));
	}

	/**
	 * Takes a connection for a client. Returns a function that gives it back; `undefined` if there is no room.
	 *
	 * @param nowMs The monotonic clock.
	 */
	take(client: Client, holder: Holder, nowMs: number): (() => void) | undefined {
		if (!this.#ofNew.hasRoom(client, 1)) this.#moveLasting(nowMs);
		const use: Use = { client, holder, sinceMs: nowMs, claim: undefined };
		const release = (): void => {
			this.#new.delete(use);
			use.claim?.release();
		};
		const revoke = (): void => {
			release();
			holder.revoke();
		};
		use.claim = this.#ofNew.take(client, 1, { revoke });
		if (use.claim === undefined) return undefined;
		this.#new.add(use);
		return release;
	}

	#moveLasting(nowMs: number): void {
		const dueMs = nowMs - fixedLimits.proxyLastingMs;
		for (let use = this.#new.oldest; use && use.sinceMs <= dueMs; use = this.#new.oldest) {
			this.#new.delete(use);
			use.claim?.release();
			use.claim = this.#ofLasting.take(use.client, 1, use.holder);
			if (use.claim === undefined) use.holder.revoke();
		}
	}
}

import { type Budget, type Claim, type Client, drained, type Holder } from '@flotilla/http';
import { type Effect, FlotillaError } from 'flotilla';
import type { Clock } from 'flotilla/engine';
import type { Outgoing } from '../exchange.ts';
import { fixedLimits } from '../limits.ts';

/** A response and its client. */
interface Exchange {
	readonly client: Client;
	readonly response: Outgoing;
}

/** The memory of one response, charged to its client. A heavy client loses its response when a lighter one needs the room. */
export class UnsentBytes implements Holder {
	readonly #budget: Budget;
	readonly #exchange: Exchange;
	#claim: Claim | undefined;

	constructor(budget: Budget, exchange: Exchange) {
		this.#budget = budget;
		this.#exchange = exchange;
	}

	/** Says how many bytes the response holds from now on. Returns `false` if its client has no room for them, or has left. */
	hold(bytes: number): boolean {
		if (bytes <= fixedLimits.unchargedBytes) {
			this.release();
			return true;
		}
		// No event would come to release the claim.
		if (this.#exchange.response.destroyed) return false;
		if (this.#claim !== undefined) return this.#claim.resize(bytes);
		this.#claim = this.#budget.take(this.#exchange.client, bytes, this);
		return this.#claim !== undefined;
	}

	/**
	 * Holds the buffered part of a stream until its client has read it. Returns `false` if the client has left, or was
	 * disconnected because it has stalled or has no room.
	 */
	async drained(clock: Clock, timeoutMs: number): Promise<boolean> {
		const { response } = this.#exchange;
		if (!this.hold(response.writableLength)) response.destroy();
		const isDrained = !response.destroyed && (await drained(response, clock, timeoutMs));
		this.release();
		return isDrained;
	}

	release(): void {
		this.#claim?.release();
		this.#claim = undefined;
	}

	revoke(): void {
		this.#exchange.response.destroy();
	}
}

export function noRoomForResponse(effect: Effect): FlotillaError {
	const message =
		'The responses that this client has not read yet use up its share of limits.responsesBytes.';
	return new FlotillaError('FLOTILLA_OVERLOADED', message, { effect });
}

import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Timer } from '../../host/clock.ts';
import type { Host } from '../../host/host.ts';
import { limits } from '../../limits.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import type { SubscribeMessage } from './event-messages.ts';

export interface AnnouncementsParts {
	readonly host: Host;
	readonly telemetry: Telemetry;
	/** Sends a subscription to its emitter once; rejects if the emitter did not record it. */
	readonly tell: (subscription: SubscribeMessage) => Promise<void>;
}

const againAfterMs = 250;

/**
 * Announces the subscriptions of local services to their emitters, and renews them regularly, because an
 * emitter drops a subscription that is not renewed.
 */
export class Announcements {
	readonly #parts: AnnouncementsParts;
	readonly #renewals = new Set<Timer>();
	#closed = false;

	constructor(parts: AnnouncementsParts) {
		this.#parts = parts;
	}

	/**
	 * Resolves when the emitter has recorded the subscription.
	 *
	 * @throws {FlotillaError} `FLOTILLA_UNAVAILABLE`: this process stopped before.
	 */
	async announce(subscription: SubscribeMessage): Promise<void> {
		const { telemetry, tell } = this.#parts;
		const { subscriber, emitter } = subscription;
		while (!this.#closed) {
			try {
				await tell(subscription);
				this.renewLater(subscription);
				return;
			} catch (error) {
				const fields = { service: subscriber, emitter, error: (error as Error).message };
				telemetry.log('debug', 'an emitter has not recorded its subscriber yet', fields);
				await this.#pause();
			}
		}
		const message = `This process stopped before ${emitter} had recorded its subscriber ${subscriber}.`;
		throw new FlotillaError('FLOTILLA_UNAVAILABLE', message);
	}

	/** Renews a subscription later. Each has its own timer, so that an unreachable emitter delays no other. */
	renewLater(subscription: SubscribeMessage): void {
		if (this.#closed) return;
		const renewal = this.#parts.host.clock.setTimer(limits.subscriptionRenewEveryMs, () => {
			this.#renewals.delete(renewal);
			// It rejects only when this process stops.
			this.announce(subscription).catch(() => {});
		});
		renewal.keepAlive(false);
		this.#renewals.add(renewal);
	}

	close(): void {
		this.#closed = true;
		for (const renewal of this.#renewals) renewal.cancel();
	}

	#pause(): Promise<void> {
		const { clock, random } = this.#parts.host;
		return new Promise((resolve) => {
			clock.setTimer(againAfterMs * (0.5 + random.next()), resolve).keepAlive(false);
		});
	}
}

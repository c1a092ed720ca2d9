import { FlotillaError, isFlotillaError } from '../../../errors/flotilla-error.ts';
import { BackgroundTask } from '../../../host/background-task.ts';
import type { Host } from '../../../host/host.ts';
import type { Telemetry } from '../../../telemetry/telemetry.ts';
import { eventLimits } from '../limits.ts';
import type { SubscribeMessage } from '../model/event-messages.ts';

export interface AnnouncementsParts {
	readonly host: Host;
	readonly telemetry: Telemetry;
	/** Sends a subscription to its emitter once; rejects if the emitter did not record it. */
	readonly notify: (subscription: SubscribeMessage) => Promise<void>;
}

const againAfterMs = 250;

/**
 * Announces the subscriptions of local services to their emitters, and renews them regularly, because an
 * emitter drops a subscription that is not renewed.
 */
export class Announcements {
	readonly #parts: AnnouncementsParts;
	/** One for each subscription, so that an unreachable emitter delays no other. */
	readonly #tasks: BackgroundTask[] = [];
	#closed = false;

	constructor(parts: AnnouncementsParts) {
		this.#parts = parts;
	}

	/**
	 * Resolves when the emitter has recorded the subscription.
	 *
	 * @throws {FlotillaError} `FLOTILLA_UNAVAILABLE`: this process stopped before. `FLOTILLA_SERVICE_INVALID`: the
	 *   emitter no longer sends these events in this version.
	 */
	announce(subscription: SubscribeMessage): Promise<void> {
		const { subscriber, emitter } = subscription;
		return new Promise((recorded, reject) => {
			const stopped = (): void => {
				const message = `This process stopped before ${emitter} had recorded its subscriber ${subscriber}.`;
				reject(new FlotillaError('FLOTILLA_UNAVAILABLE', message));
			};
			if (this.#closed) stopped();
			else this.#taskOf(subscription, { recorded, stopped, reject }).start();
		});
	}

	/** Renews a subscription that its emitter has just recorded. */
	renewLater(subscription: SubscribeMessage): void {
		if (!this.#closed)
			this.#taskOf(subscription, {}).start(eventLimits.subscriptionRenewIntervalMs);
	}

	close(): void {
		this.#closed = true;
		for (const task of this.#tasks) task.stop();
	}

	#taskOf(
		subscription: SubscribeMessage,
		{
			recorded,
			stopped,
			reject,
		}: {
			readonly recorded?: () => void;
			readonly stopped?: () => void;
			readonly reject?: (error: unknown) => void;
		},
	): BackgroundTask {
		const { host, telemetry, notify } = this.#parts;
		const { subscriber, emitter } = subscription;
		const task = new BackgroundTask({
			clock: host.clock,
			intervalMs: eventLimits.subscriptionRenewIntervalMs,
			run: () => notify(subscription).then(recorded),
			onError: (error) => {
				if (isFlotillaError(error, 'FLOTILLA_SERVICE_INVALID')) reject?.(error);
				const fields = { service: subscriber, emitter, error: (error as Error).message };
				telemetry.log('debug', 'an emitter has not recorded its subscriber yet', fields);
				task.wakeIn(againAfterMs * (0.5 + host.random.next()));
			},
			onInactive: () => stopped?.(),
		});
		this.#tasks.push(task);
		return task;
	}
}

import { lastingAddress } from '../../../context/identity.ts';
import { BackgroundTask } from '../../../host/background-task.ts';
import type { Clock } from '../../../host/clock.ts';
import type { Database } from '../../../host/database.ts';
import { serviceName } from '../../../host/registry.ts';
import type { Service } from '../../../service/service.ts';
import type { Telemetry } from '../../../telemetry/telemetry.ts';
import type { Peers } from '../../../transport/discovery/peers.ts';
import { ofEvents } from '../../../transport/mesh.ts';
import { eventLimits } from '../limits.ts';
import type { LogEvent } from '../model/event.ts';
import { encodeEvent } from '../model/event-messages.ts';
import { inVersion, isIn } from '../model/major-versions.ts';
import { readersMessage } from '../model/notifications.ts';
import type { Reader } from '../model/subscriptions.ts';
import { listReaders } from '../store/readers.ts';

export interface BroadcasterParts {
	/** The database of the emitting service. */
	readonly database: Database;
	readonly peers: Pick<Peers, 'broadcast' | 'instances' | 'mesh'>;
	readonly emitter: Service;
	readonly clock: Clock;
	readonly telemetry: Telemetry;
}

/**
 * Sends the events with `reach: 'every instance'` that this instance has committed, at most once. Their subscribers
 * are in the same table as the readers of the log, so an emitter also knows services that are newer than itself.
 */
export class Broadcaster {
	readonly #parts: BroadcasterParts;
	#readers: readonly Reader[] = [];
	readonly #task: BackgroundTask;
	/** Characters of the events that wait for a connection. */
	#waitingLength = 0;

	constructor(parts: BroadcasterParts) {
		this.#parts = parts;
		this.#task = new BackgroundTask({
			clock: parts.clock,
			// A notification may be lost.
			intervalMs: eventLimits.subscriptionPollIntervalMs,
			run: () => this.#read(),
		});
		this.#task.start(Infinity);
		parts.database.onNotify((message) => {
			if (message === '' || message === readersMessage) this.#task.wake();
		});
	}

	send(events: readonly LogEvent[]): void {
		for (const event of events) {
			for (const reader of this.#readers) {
				if (reader.events?.includes(lastingAddress(event.event))) void this.#notify(reader, event);
			}
		}
	}

	/** Reads the subscribers now, and at intervals from then on. */
	readSubscribers(): Promise<void> {
		return this.#task.runNow();
	}

	close(): Promise<void> {
		return this.#task.close();
	}

	async #read(): Promise<void> {
		const { database, peers } = this.#parts;
		// While the database is unavailable, nothing commits either.
		this.#readers = await database
			.snapshot(listReaders, 'read-committed')
			.catch(() => this.#readers);
		// A registry starts to look at its first use, which must come before the first event.
		for (const { reader } of this.#readers) void peers.instances?.service(reader).endpoints;
	}

	async #notify({ reader: subscriber, emitterVersion }: Reader, emitted: LogEvent): Promise<void> {
		const { peers, telemetry, emitter } = this.#parts;
		const event = isIn(emitterVersion, emitted)
			? emitted
			: await inVersion(emitterVersion, emitted, emitter).catch(() => undefined);
		if (event === undefined) return countLost(telemetry, { event: emitted.event, subscriber }, 1);
		if (peers.mesh?.denial(subscriber, serviceName(event.event), ofEvents)) return;
		const body = encodeEvent({ subscriber, ...event });
		this.#waitingLength += body.length;
		const mayWait = this.#waitingLength <= eventLimits.queuedBroadcastLength;
		const missed = await peers.broadcast({ service: subscriber, mayWait }, 'event', body);
		this.#waitingLength -= body.length;
		if (missed > 0) countLost(telemetry, { event: event.event, subscriber }, missed);
	}
}

/** Counts the losses that a process notices. It cannot notice those of a crash or of a connection that breaks. */
export function countLost(
	{ metrics }: Telemetry,
	{ event, subscriber }: { readonly event: string; readonly subscriber: string },
	count: number,
): void {
	const help = "Events with the reach 'every instance' that an instance did not get.";
	const labels = {
		'messaging.destination.name': event,
		'messaging.consumer.group.name': subscriber,
	};
	metrics.counter('flotilla.broadcasts.lost', help, labels).value += count;
}

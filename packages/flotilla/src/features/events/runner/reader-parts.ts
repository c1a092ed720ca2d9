import type { Clock } from '../../../host/clock.ts';
import type { Database } from '../../../host/database.ts';
import type { FaultPoints } from '../../../host/faults.ts';
import type { Host } from '../../../host/host.ts';
import type { RandomSource } from '../../../host/random.ts';
import type { Limits } from '../../../limits.ts';
import type { Telemetry } from '../../../telemetry/telemetry.ts';
import type { AttemptLog } from '../../../work/attempt-log.ts';
import type { StoredEvent } from '../model/event.ts';
import type { RetryPolicies } from '../model/event-messages.ts';
import type { Claim } from '../model/share.ts';
import type { LogReads } from './log-reads.ts';

/** A service that subscribes to events of another one. */
export interface Subscriber {
	readonly service: string;
	/**
	 * Resolves when the event has taken effect, now or earlier. Rejects when it must be delivered again.
	 *
	 * @param isFirst A hint that the subscriber has not seen it, which saves a round trip to its database.
	 */
	deliver(event: StoredEvent, isFirst?: boolean): Promise<void>;
}

/** The surroundings of a `ReaderQueue`, which its parts share. */
export interface ReaderParts {
	/** The database of the emitting service. */
	readonly database: Database;
	/** Shared by all readers of the log. */
	readonly reads: LogReads;
	readonly subscriber: Subscriber;
	/** The addresses of the subscribed events, sorted; at least one. */
	readonly events: readonly string[];
	/** The reader has seen the log up to this position, except for parked keys. */
	readonly position: number;
	/** The end of the log when this queue opened. A predecessor may have started to deliver the events up to it. */
	readonly head: number;
	/** The keys to deliver, if instances share them. */
	readonly claim?: Claim | undefined;
	/** Called when another queue has claimed them. This one has stopped by then. */
	readonly onClaimLost?: () => void;
	readonly attempts: AttemptLog;
	/** See `AttemptOptions`. A former holder of the keys may still be delivering. */
	readonly isRunning?: (worker: string) => boolean;
	/** Returns the current retry policies of the subscriber. */
	readonly policies: () => RetryPolicies;
	readonly clock: Clock;
	readonly random: RandomSource;
	readonly telemetry: Telemetry;
	/** The fault points of the host, in simulations and drills. */
	readonly faults?: FaultPoints | undefined;
	readonly onState?: Host['onState'];
	readonly limits: Limits;
}

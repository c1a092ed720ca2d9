import { readGrants } from '../../../database/leases/lease-table.ts';
import { databaseLimits } from '../../../database/limits.ts';
import { BackgroundTask } from '../../../host/background-task.ts';
import type { Clock } from '../../../host/clock.ts';
import type { Database } from '../../../host/database.ts';
import { Workers } from '../../../work/workers.ts';
import { eventLimits } from '../limits.ts';
import type { Share } from '../model/share.ts';
import { pollQuery } from '../store/delivery-poll.ts';
import { holderPrefix } from '../store/horizon.ts';

/** Notifies the other instances that one has joined or left. */
const changedMessage = 'deliverers';

const quietPollsBeforeRest = eventLimits.idlePollIntervalMs / databaseLimits.pollIntervalMs;

export interface DeliverersParts {
	readonly database: Database;
	readonly clock: Clock;
	/** The unique name of this process. */
	readonly holder: string;
	/** How long a member must go without a renewal, while there is work, before it counts as gone. */
	readonly leaseMs: number;
	/** Called after each poll. */
	readonly onPoll: (poll: Poll, previous: Poll | undefined) => void;
}

export interface Poll {
	readonly share: Share;
	/** The horizon of the log. */
	readonly head: number;
	/** No event between this position and `head` belongs to the share of the previous poll. */
	readonly shareHead: number;
	readonly hasPending: boolean;
	/** Whether the log should be settled. See `horizon.ts`. */
	readonly isUnsettled: boolean;
}

/**
 * The instances that share the delivery of a log. The order of their names gives the shares. They probe each other only
 * while a reader is behind, because otherwise it does not matter who is alive. A mistake costs only duplicate deliveries:
 * see `shares.ts`.
 *
 * A member that is alone knows of every commit, and one that joins announces itself. So it polls rarely while it has no work.
 */
export class Deliverers {
	readonly #parts: DeliverersParts;
	readonly #workers: Workers;
	readonly #task: BackgroundTask;
	#last: Poll | undefined;
	/** The consecutive polls that have found this member alone and without work. */
	#quietPolls = 0;

	constructor(parts: DeliverersParts) {
		const { database, clock, holder, leaseMs } = parts;
		this.#parts = parts;
		this.#workers = new Workers({
			database,
			clock,
			group: 'delivery',
			id: holder,
			holder: holderPrefix + holder,
			leaseMs,
		});
		this.#task = new BackgroundTask({
			clock,
			intervalMs: eventLimits.idlePollIntervalMs,
			retryDelayMs: databaseLimits.pollIntervalMs,
			run: () => this.#poll(),
			// The queues report a database that is unavailable.
			onError: () => {},
		});
		database.onNotify((message) => {
			this.expectWork();
			if (message === changedMessage) this.#task.wake();
		});
	}

	/** The holders of the other members, as of the last poll. */
	get others(): readonly string[] {
		return this.#workers.others.map(({ holder }) => holder);
	}

	/** The share of this instance; `undefined` before the first poll. */
	get share(): Share | undefined {
		return this.#last?.share;
	}

	start(): void {
		this.#task.start();
	}

	/** Called when any instance may write to the log. */
	expectWork(): void {
		if (this.#quietPolls >= quietPollsBeforeRest) this.#task.wakeIn(databaseLimits.pollIntervalMs);
		this.#quietPolls = 0;
	}

	/** Called when the members may have changed. */
	refresh(): void {
		this.#task.wake();
	}

	/** Leaves, so that the others take over at once. */
	async close(): Promise<void> {
		await this.#task.close();
		if (await this.#workers.leave()) this.#parts.database.notify(changedMessage);
	}

	async #poll(): Promise<void> {
		const { database, clock, onPoll } = this.#parts;
		const workers = this.#workers;
		const previous = this.#last;
		const query = pollQuery(workers.isMember, clock.wallMs(), previous);
		const rows = await readGrants(database, query);
		const hasChanged = await workers.observe(rows);
		const own = rows.find(({ name }) => name === workers.name);
		if (hasChanged || own === undefined) return this.#changed();
		if (Number(own.has_work) === 1) await workers.probe(rows);
		this.#last = {
			share: { index: rows.indexOf(own), count: rows.length },
			head: Number(own.head),
			shareHead: Number(own.share_head),
			hasPending: Number(own.has_pending) === 1,
			isUnsettled: Number(own.is_unsettled) === 1,
		};
		const { head, hasPending, isUnsettled } = this.#last;
		const hasWork =
			Number(own.has_work) === 1 || hasPending || isUnsettled || head !== previous?.head;
		const isNeeded = hasWork || rows.length > 1 || Number(own.renewal) < 0;
		this.#quietPolls = isNeeded ? 0 : this.#quietPolls + 1;
		if (this.#quietPolls < quietPollsBeforeRest) this.#task.wakeIn(databaseLimits.pollIntervalMs);
		onPoll(this.#last, previous);
	}

	#changed(): void {
		this.#parts.database.notify(changedMessage);
		this.#task.wake();
	}
}

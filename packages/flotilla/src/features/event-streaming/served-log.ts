import { databaseLimits } from '../../database/limits.ts';
import { singleStatement } from '../../database/session/single-statement.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { backoffMs } from '../../host/backoff.ts';
import type { Database, SqlSession } from '../../host/database.ts';
import { formatLimits } from '../../host/format-limits.ts';
import type { Host } from '../../host/host.ts';
import { homeShard } from '../../host/registry.ts';
import type { Service } from '../../service/service.ts';
import type { TenantFence } from '../../work/tenant-fence.ts';
import type { UnitOfWork } from '../../work/unit-of-work.ts';
import { eventLimits } from '../events/limits.ts';
import { isSameMark, type Mark } from '../events/model/epochs.ts';
import { isCommitMessage } from '../events/model/notifications.ts';
import { latest } from '../events/model/token.ts';
import { ChangeSignal } from '../events/runner/change-signal.ts';
import { holdLog, lastDelivered } from '../events/store/readers.ts';
import { streamingLimits } from './limits.ts';
import { type Page, type PageRequest, readPage } from './log-pages.ts';
import { type Head, positionBeforeTime, positionOfEvent, readHead } from './log-positions.ts';

/** The log of a service that runs here, for readers that keep their own cursors. Any instance can serve them. */
export class ServedLog {
	/** Present for a sharded service. */
	readonly fence: TenantFence | undefined;
	readonly #service: Service;
	readonly #database: Database;
	readonly #host: Host;
	readonly #commits: ChangeSignal;
	#isClosed = false;

	constructor(service: Service, unit: UnitOfWork, host: Host) {
		this.fence = unit.fence;
		this.#service = service;
		this.#database = unit.database;
		this.#host = host;
		this.#commits = new ChangeSignal(host.clock);
		const committed = (): void => this.#commits.changed(undefined);
		unit.hooks.add({ appended: committed });
		unit.database.onNotify((message) => {
			if (isCommitMessage(message)) committed();
		});
	}

	page(request: PageRequest): Promise<Page> {
		const isSmall = this.#host.faults?.strikes('point.small-batch') === true;
		const count = isSmall ? 1 : Math.min(request.count, eventLimits.readBatchSize);
		return this.#database.snapshot((session) =>
			readPage(
				session,
				{ service: this.#service, crypto: this.#host.crypto },
				{ ...request, count },
			),
		);
	}

	/**
	 * Resolves with the end of the log when it is not the known one, or after `streamingLimits.longPollMs`. The home shard
	 * also lists all shards, and responds when their number is not the known one.
	 */
	async head(
		known: Mark | undefined,
		knownShards?: number,
	): Promise<Mark & { readonly shards: readonly number[] | undefined }> {
		const home = this.fence?.shard === homeShard ? this.fence : undefined;
		let shards: readonly number[] | undefined;
		const { position, epoch } = await this.#until(async (head) => {
			shards = await home?.shards();
			return (
				!known ||
				!isSameMark(head, known) ||
				(shards !== undefined && shards.length !== knownShards)
			);
		});
		return { position, epoch, shards };
	}

	/** Finds a position that includes an event, or all committed ones. @param place An id, or `latest`. */
	async positionOf(place: string): Promise<Mark> {
		if (place === latest) {
			const { waiting, ...head } = await this.#read(readHead);
			return waiting === undefined ? head : this.positionOf(waiting);
		}
		let position: Mark | undefined;
		const isFound = async (): Promise<boolean> => {
			position = await this.#read((session) => positionOfEvent(session, place));
			return position !== undefined;
		};
		if (!(await isFound())) await this.#until(isFound);
		if (position !== undefined) return position;
		const message = `The event ${place} of ${this.#database.name} cannot be read yet.`;
		throw new FlotillaError('FLOTILLA_UNAVAILABLE', message);
	}

	positionBefore(atMs: number): Promise<number> {
		return this.#database.snapshot((session) => positionBeforeTime(session, atMs));
	}

	/** Leaves out events so old that their records may have expired. */
	lastDelivered(reader: string, event: string): Promise<string | undefined> {
		const sinceMs =
			this.#host.clock.wallMs() - formatLimits.idempotencyWindowMs + databaseLimits.clockJumpMs;
		return this.#read((session) => lastDelivered(session, { reader, event, sinceMs }));
	}

	hold(reader: string): Promise<void> {
		const nowMs = this.#host.clock.wallMs();
		return singleStatement(this.#database, 'transaction', (session) =>
			holdLog(session, reader, nowMs),
		);
	}

	/** Rejects the requests that wait. */
	close(): void {
		this.#isClosed = true;
		this.#commits.changed(undefined);
	}

	#read<T>(work: (session: SqlSession) => Promise<T>): Promise<T> {
		return singleStatement(this.#database, 'snapshot', work);
	}

	async #until(isDone: (head: Head) => boolean | Promise<boolean>): Promise<Head> {
		const { clock } = this.#host;
		const endMs = clock.monotonicMs() + streamingLimits.longPollMs;
		// Only the commits of other processes can go unnoticed.
		const pollMs =
			this.#database.kind !== 'embedded'
				? databaseLimits.pollIntervalMs
				: streamingLimits.longPollMs;
		// It watches before it reads, so no commit falls between the two.
		using commits = this.#commits.watch('');
		for (let attempts = 0; !this.#isClosed;) {
			const found = await this.#read(readHead);
			if ((await isDone(found)) || clock.monotonicMs() >= endMs) return found;
			// Positions and the horizon follow a commit within moments, and nothing announces them.
			const isSoon = found.waiting !== undefined;
			await commits.idle(
				isSoon ? backoffMs(++attempts, eventLimits.heldBackDelayMs, pollMs) : pollMs,
			);
		}
		const message = `This instance of ${this.#database.name} is stopping.`;
		throw new FlotillaError('FLOTILLA_UNAVAILABLE', message);
	}
}

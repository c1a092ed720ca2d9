import { singleStatement } from '../../../database/session/single-statement.ts';
import { eventLimits } from '../limits.ts';
import { Progress } from '../model/progress.ts';
import { ClaimLost } from '../model/share.ts';
import { moveReader } from '../store/readers.ts';
import { moveShare } from '../store/shares.ts';
import type { ReaderParts } from './reader-parts.ts';

/** Saves the progress of one reader at intervals. After a crash, the events since the last save are delivered again. */
export class ReaderCursor {
	readonly progress: Progress;
	readonly #parts: ReaderParts;
	/** See `Continuity`. */
	readonly #breaks: number | undefined;
	#savedPosition: number;
	/** When the cursor must be saved, on the monotonic clock. */
	#saveDueMs: number;

	constructor(parts: ReaderParts) {
		this.#parts = parts;
		this.progress = new Progress(parts.position);
		this.#breaks = parts.database.continuity?.breaks;
		this.#savedPosition = parts.position;
		this.#saveDueMs = this.#nextSaveMs();
	}

	get isSaved(): boolean {
		return this.progress.position === this.#savedPosition;
	}

	get isDue(): boolean {
		return this.#parts.clock.monotonicMs() >= this.#saveDueMs;
	}

	makeDue(): void {
		this.#saveDueMs = Number.NEGATIVE_INFINITY;
	}

	/** @throws {ClaimLost} */
	async save(): Promise<void> {
		const { database, subscriber, faults, claim, events } = this.#parts;
		const { position } = this.progress;
		this.#saveDueMs = this.#nextSaveMs();
		if (this.isSaved || faults?.strikes('point.cursor-unsaved') === true) return;
		await singleStatement(database, 'transaction', async (session) => {
			this.checkContinuity();
			await (claim
				? moveShare(session, subscriber.service, claim, position)
				: moveReader(session, subscriber.service, position, events));
		});
		this.#savedPosition = position;
	}

	/**
	 * A claim may outlive the events that were read under it. Call it within each transaction that stores a position.
	 *
	 * @throws {ClaimLost}
	 */
	checkContinuity(): void {
		if (this.#parts.database.continuity?.breaks !== this.#breaks) throw new ClaimLost();
	}

	/** With a claim, each poll saves the cursor, so that all readers share one commit. The time is for polls that fail. */
	#nextSaveMs(): number {
		const { clock, claim } = this.#parts;
		const { cursorSaveIntervalMs, countIntervalMs } = eventLimits;
		return clock.monotonicMs() + (claim ? countIntervalMs : cursorSaveIntervalMs);
	}
}

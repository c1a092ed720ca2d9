import type { Decided, Position } from '@flotilla/protocols';
import { sizeOf } from './bytes.ts';
import type { ReplicatedState } from './replica.ts';

interface ApplierParts {
	readonly state: ReplicatedState;
	/** The index that the state has at the start. */
	readonly stateIndex: number;
	readonly position: Position;
	readonly advanced: () => void;
	readonly failed: (error: unknown) => void;
}

/** Brings decided entries and snapshots into the state, in order, at the pace of the state. */
export class Applier {
	/** The state has all entries up to here. After a restart or a restore it may have more. */
	position: Position;
	/** The size of the entries that wait. */
	backlogBytes = 0;
	/** The size of the entries that have passed since the start. */
	passedBytes = 0;
	readonly #parts: ApplierParts;
	#stateIndex: number;
	#queue: Promise<void> = Promise.resolve();
	/** The entries of the last task, until it begins. */
	#batch: Decided[] | undefined;
	#isStopped = false;

	constructor(parts: ApplierParts) {
		this.#parts = parts;
		this.position = parts.position;
		this.#stateIndex = parts.stateIndex;
	}

	add(decided: Decided): void {
		this.backlogBytes += decided.data?.length ?? 0;
		if (this.#batch === undefined) {
			const batch: Decided[] = [];
			this.enqueue(() => this.#apply(batch));
			this.#batch = batch;
		}
		this.#batch.push(decided);
	}

	/** Replaces the state by a snapshot, unless the state is newer. */
	restore(position: Position, open: () => Promise<AsyncIterable<Uint8Array>>): void {
		const { state, advanced } = this.#parts;
		this.enqueue(async () => {
			if (position.index > this.#stateIndex) {
				await state.restore(await open());
				this.#stateIndex = await state.appliedIndex();
			}
			this.position = position;
			advanced();
		});
	}

	/** Runs a task behind all entries and snapshots so far. */
	enqueue(task: () => Promise<void>): void {
		this.#batch = undefined;
		this.#queue = this.#queue.then(async () => {
			try {
				if (!this.#isStopped) await task();
			} catch (error) {
				this.#isStopped = true;
				this.#parts.failed(error);
			}
		});
	}

	close(): Promise<void> {
		this.#isStopped = true;
		return this.#queue;
	}

	async #apply(batch: readonly Decided[]): Promise<void> {
		if (this.#batch === batch) this.#batch = undefined;
		const entries = batch.flatMap(({ position: { index }, id, data }) =>
			data === undefined ? [] : [{ index, id, data }],
		);
		const news = entries.filter(({ index }) => index > this.#stateIndex);
		if (news.length > 0) await this.#parts.state.apply(news);
		const sizeBytes = sizeOf(entries.map(({ data }) => data));
		this.backlogBytes -= sizeBytes;
		this.passedBytes += sizeBytes;
		this.position = (batch.at(-1) as Decided).position;
		this.#parts.advanced();
	}
}

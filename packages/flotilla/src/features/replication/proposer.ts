import type { Agreement, SharedLine, WriteTurn } from '../../database/sqlite/agreement.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { type Changes, encodeEntry } from './entry.ts';
import type { Group } from './group.ts';
import { replicationLimits } from './limits.ts';
import { MemberLine } from './member-line.ts';
import type { Recorder } from './recorder.ts';
import { unreplicable } from './schema-rules.ts';
import type { Store } from './store.ts';

/** Takes the transactions of one database at one member through the log, one group after another. */
export class Proposer implements Agreement {
	readonly line: SharedLine;
	readonly #group: Group;
	readonly #store: Store;
	readonly #recorder: Recorder;
	#preparedChanged = (): void => {};
	/** Waits for the next changes that take effect. */
	#next: ((changes: Changes | undefined) => void) | undefined;
	/** The turns in a row in which another member wrote first. */
	#losses = 0;
	#lastRunMs = 0;

	constructor(group: Group, store: Store, recorder: Recorder) {
		this.line = new MemberLine(group, store.file.name);
		this.#group = group;
		this.#store = store;
		this.#recorder = recorder;
		store.onChange = (changes) => {
			if (changes?.isAlone !== false) this.#preparedChanged();
			this.#next?.(changes);
		};
	}

	onPreparedChange(listener: () => void): void {
		this.#preparedChanged = listener;
	}

	nowMs(): number {
		return this.#group.clock.nowMs();
	}

	async begin(isAlone: boolean): Promise<WriteTurn> {
		const database = this.#store.file.name;
		// A long transaction outlasts its first turn, and gets a longer one for its next run.
		const ttlMs = replicationLimits.writeTurnMs + 2 * this.#losses * this.#lastRunMs;
		const id = await this.#group.takeTurn(
			database,
			Math.min(ttlMs, replicationLimits.writeTurnMaxMs),
		);
		const release = await this.#store.hold();
		const [base, atMs] = [this.#store.index, this.nowMs()];
		let isProposed = false;
		this.#recorder.start();
		return {
			commit: async () => {
				const steps = this.#recorder.inTransaction
					? this.#store.stage(id, this.#recorder.stop())
					: [];
				this.#recorder.discard();
				this.#lastRunMs = this.nowMs() - atMs;
				release();
				if (steps.length === 0) return this.#counted(await this.#isCurrent(base));
				const entry = encodeEntry({ kind: 'changes', database, id, base, atMs, isAlone, steps });
				checkSize(database, entry);
				isProposed = true;
				return this.#counted(await this.#propose(id, entry));
			},
			end: () => {
				release();
				if (!isProposed) this.#group.releaseTurn(database, id);
				this.#recorder.discard();
			},
		};
	}

	/** A transaction without changes has read, and its turn may have come from a deposed leader. */
	async #isCurrent(base: number): Promise<boolean> {
		await this.#group.current();
		return this.#store.index === base;
	}

	/** Exactly one entry follows the base. Says whether it is this one. */
	async #propose(id: string, entry: Uint8Array): Promise<boolean> {
		const next = new Promise<Changes | undefined>((resolve) => {
			this.#next = resolve;
		});
		const following = await this.#group.propose(entry, next).catch(() => undefined);
		if (following !== undefined) return following.id === id;
		const message = `Database ${this.#store.file.name} lost touch with the majority of its members while they decided about a transaction.`;
		throw new FlotillaError('FLOTILLA_COMMIT_UNKNOWN', message);
	}

	#counted(hasWon: boolean): boolean {
		this.#losses = hasWon ? 0 : this.#losses + 1;
		if (this.#losses < replicationLimits.writeAttempts) return hasWon;
		this.#losses = 0;
		const message = `Other members wrote to database ${this.#store.file.name} first, ${replicationLimits.writeAttempts} times in a row.`;
		throw new FlotillaError('FLOTILLA_UNAVAILABLE', message);
	}
}

function checkSize(database: string, { length }: Uint8Array): void {
	if (length <= replicationLimits.changesBytes) return;
	throw unreplicable(
		`a transaction that changes ${length} bytes of ${database}; the limit is ${replicationLimits.changesBytes}. Change fewer rows at a time`,
	);
}

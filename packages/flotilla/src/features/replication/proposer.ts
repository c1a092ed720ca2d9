import type { Agreement, SharedLine, WriteTurn } from '../../database/sqlite/agreement.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { type Changes, encodeEntry, type Step } from './entry.ts';
import type { Group } from './group.ts';
import { replicationLimits } from './limits.ts';
import { MemberLine } from './member-line.ts';
import type { Recorder } from './recorder.ts';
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
			checkPreparable: () =>
				checkSize(database, bytesOf(this.#recorder.steps()) + replicationLimits.decisionBytes),
			commit: async () => {
				const recorded = this.#recorder.inTransaction ? this.#recorder.stop() : undefined;
				// Saves staging what cannot be proposed.
				checkSize(database, bytesOf(recorded ?? []));
				const steps = recorded === undefined ? [] : this.#store.stage(id, recorded);
				this.#recorder.discard();
				this.#lastRunMs = this.nowMs() - atMs;
				release();
				if (steps.length === 0) return this.#counted(await this.#isCurrent(base));
				const entry = encodeEntry({ kind: 'changes', database, id, base, atMs, isAlone, steps });
				checkSize(database, entry.length);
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
		if (this.#store.index === base) return true;
		this.#group.network.host.onState?.('replication.stale-read');
		return false;
	}

	/** Exactly one entry follows the base. Says whether it is this one. */
	async #propose(id: string, entry: Uint8Array): Promise<boolean> {
		const next = new Promise<Changes | undefined>((resolve) => {
			this.#next = resolve;
		});
		const following = await this.#group.propose(entry, next).catch(() => undefined);
		const { onState } = this.#group.network.host;
		if (following !== undefined) {
			onState?.(following.id === id ? 'replication.committed' : 'replication.overtaken');
			return following.id === id;
		}
		onState?.('replication.commit-unknown');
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

function bytesOf(steps: readonly Step[]): number {
	return steps.reduce((sum, { length }) => sum + length, 0);
}

function checkSize(database: string, bytes: number): void {
	const limitBytes = replicationLimits.changesBytes;
	if (bytes <= limitBytes) return;
	const message = `A replicated database rejects a transaction that changes ${bytes} bytes of ${database}; the limit is ${limitBytes}. Nothing was changed.`;
	const details = { bytes, limitBytes };
	throw new FlotillaError('FLOTILLA_TRANSACTION_TOO_LARGE', message, { details });
}

import type { Member } from '../core/core.ts';
import { batchOf, bytesOf, type Entry } from './entry.ts';
import type { Membership, Position, Snapshot } from './protocol.ts';
import type { Results } from './results.ts';

/**
 * The entries in memory: `compactedIndex <= snapshot's index <= decided.index <= lastIndex`. A
 * decided entry never changes.
 */
export class Log {
	readonly #results: Results;
	#entries: Entry[] = [];
	/** The entry before the first of `#entries`. */
	#compacted = { index: 0, term: 0 };
	#decided: Position;
	#snapshot: Snapshot | undefined;
	#undecidedBytes = 0;
	/** The undecided changes of membership, in order. */
	#changes: { readonly index: number; readonly membership: Membership }[] = [];

	constructor(founders: readonly Member[], results: Results) {
		this.#results = results;
		const membership = { voters: founders.toSorted(), learners: [] };
		this.#decided = { index: 0, term: 0, head: '', membership };
	}

	get compactedIndex(): number {
		return this.#compacted.index;
	}

	get lastIndex(): number {
		return this.#compacted.index + this.#entries.length;
	}

	get lastTerm(): number {
		return (this.#entries.at(-1) ?? this.#compacted).term;
	}

	get decided(): Position {
		return this.#decided;
	}

	get snapshot(): Snapshot | undefined {
		return this.#snapshot;
	}

	get undecidedBytes(): number {
		return this.#undecidedBytes;
	}

	/** The latest membership, decided or not. */
	get membership(): Membership {
		return (this.#changes.at(-1) ?? this.#decided).membership;
	}

	/** The membership before the latest one, as long as the latest is undecided. */
	get outgoingMembership(): Membership | undefined {
		if (this.#changes.length === 0) return undefined;
		return (this.#changes.at(-2) ?? this.#decided).membership;
	}

	/** Returns `undefined` before `compactedIndex` and behind `lastIndex`. */
	termAt(index: number): number | undefined {
		if (index < this.compactedIndex || index > this.lastIndex) return undefined;
		return (index === this.compactedIndex ? this.#compacted : this.#at(index)).term;
	}

	/** Returns the last index up to `index` whose term is at most `term`, or is compacted away. */
	lastPossibleMatch(index: number, term: number): number {
		let match = Math.min(index, this.lastIndex);
		while ((this.termAt(match) ?? 0) > term) match--;
		return match;
	}

	/** Returns entries behind `index`, which is at least `compactedIndex`. */
	after(index: number, bytesMax: number = Infinity): readonly Entry[] {
		return batchOf(this.#entries, { start: index - this.compactedIndex, bytesMax });
	}

	/** Replaces everything behind `index` by `entries`. */
	replaceAfter(index: number, entries: readonly Entry[]): void {
		if (index < this.#decided.index) throw new Error(`Entry ${index + 1} is decided already.`);
		if (index > this.lastIndex) throw new Error(`Entry ${index} is missing from the log.`);
		while (this.lastIndex > index) {
			if (this.#changes.at(-1)?.index === this.lastIndex) this.#changes.pop();
			this.#undecidedBytes -= bytesOf(this.#entries.pop() as Entry);
		}
		for (const entry of entries) {
			this.#entries.push(entry);
			this.#undecidedBytes += bytesOf(entry);
			if (entry.value.kind !== 'membership') continue;
			this.#changes.push({ index: this.lastIndex, membership: entry.value.membership });
		}
	}

	/** Hands the entries up to `last` to the runtime, unless it has them. */
	decideUpTo(last: number): void {
		if (last > this.lastIndex) {
			throw new Error(
				`This member has acknowledged entry ${last}, but its log ends at ${this.lastIndex}. The log is an older copy, or its disk has lost writes. Replace the member.`,
			);
		}
		for (let index = this.#decided.index + 1; index <= last; index++) {
			const entry = this.#at(index);
			const { term, value } = entry;
			let { head, membership } = this.#decided;
			let data: Uint8Array | undefined;
			if (value.kind === 'propose' && value.base === head) {
				head = value.id;
				data = value.data;
			} else if (value.kind === 'membership') {
				membership = value.membership;
				this.#changes.shift();
			}
			this.#undecidedBytes -= bytesOf(entry);
			this.#decided = { index, term, head, membership };
			const id = value.kind === 'no-op' ? '' : value.id;
			this.#results.decided.push({ position: this.#decided, id, data });
		}
	}

	/**
	 * Drops the entries that a snapshot covers, except the last `keptBytes`. If the log does not
	 * lead to the snapshot, it drops all entries and has the runtime restore the state.
	 *
	 * @returns `false`, and changes nothing, if the snapshot is not newer than the current one.
	 */
	adopt(snapshot: Snapshot, keptBytes = 0): boolean {
		const { index, term } = snapshot.position;
		if (index <= (this.#snapshot?.position.index ?? 0)) return false;
		this.#snapshot = snapshot;
		if (index <= this.#decided.index || this.termAt(index) === term) {
			this.decideUpTo(index);
			this.#compact(index, keptBytes);
		} else {
			this.replaceAfter(this.#decided.index, []);
			this.#entries = [];
			this.#compacted = { index, term };
			this.#decided = snapshot.position;
			this.#results.decided.length = 0;
			this.#results.restore = snapshot;
		}
		return true;
	}

	#compact(last: number, keptBytes: number): void {
		for (let index = last, sizeBytes = 0; index > this.compactedIndex; index--) {
			const entry = this.#at(index);
			sizeBytes += bytesOf(entry);
			if (sizeBytes <= keptBytes) continue;
			this.#entries = this.#entries.slice(index - this.compactedIndex);
			this.#compacted = { index, term: entry.term };
			return;
		}
	}

	#at(index: number): Entry {
		const entry = this.#entries[index - this.compactedIndex - 1];
		if (entry === undefined) throw new Error(`Entry ${index} is missing from the log.`);
		return entry;
	}
}

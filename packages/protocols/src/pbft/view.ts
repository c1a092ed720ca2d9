import type { Member, Of } from '../core/core.ts';
import type { Outbox } from '../core/outbox.ts';
import type { Execution } from './execution.ts';
import type { Group } from './group.ts';
import type { Batch, NewView, PbftMessage, PbftRecord, Prepared, Request } from './messages.ts';
import { dropUpTo, Tally } from './tally.ts';

type Prepare = Of<PbftMessage, 'prepare'>;

/** The parts of a member that outlive its views. */
export interface Lasting {
	readonly group: Group;
	readonly outbox: Outbox<PbftMessage, PbftRecord>;
	readonly execution: Execution;
	/** For each sequence number in the window, the proof of the latest view that prepared it. */
	readonly prepared: Map<number, Prepared>;
}

class Slot {
	accepted: { readonly batch: Batch; readonly prepare: Prepare } | undefined;
	readonly prepares = new Tally<Prepare>();
	readonly commits = new Tally();
	phase: 'open' | 'prepared' | 'committed' = 'open';
}

/** Requests that arrive while so many batches are not executed wait, and share the next batch. */
const BATCHES_IN_FLIGHT = 2;

/** The normal case within one view: pre-prepare, prepare, commit (section 4.2). */
export class View {
	/** The message that began the view; the first view has none. */
	readonly origin: NewView | undefined;
	readonly #number: number;
	readonly #primary: Member;
	readonly #lasting: Lasting;
	readonly #slots = new Map<number, Slot>();
	readonly #inherited: Inheritance;
	/** The number of each client's last request that has a place in this view. */
	readonly #ordered = new Map<Member, number>();
	#lastSequence: number;

	constructor(lasting: Lasting, origin?: NewView) {
		this.origin = origin;
		this.#lasting = lasting;
		this.#number = origin?.view ?? 0;
		this.#primary = lasting.group.primaryOf(this.#number);
		this.#inherited = inheritanceOf(origin?.changes ?? []);
		this.#lastSequence = this.#inherited.last;
	}

	/** The sequence number up to which this member needs no further message of the view. */
	get committed(): number {
		let { sequence } = this.#lasting.execution.stable;
		while (this.#slots.get(sequence + 1)?.phase === 'committed') sequence++;
		return sequence;
	}

	/** Forgets the slots below the window, and prepares the inherited batches that are in it. */
	moveWindow(): void {
		const { execution } = this.#lasting;
		dropUpTo(this.#slots, execution.stable.sequence);
		for (const [sequence, batch] of this.#inherited.batches) {
			if (execution.isInWindow(sequence)) this.accept(sequence, batch);
		}
	}

	/** Gives the waiting requests a place, if this member is the primary. */
	order(waiting: ReadonlyMap<Member, Request>): void {
		const { group, execution, outbox } = this.#lasting;
		while (group.self === this.#primary) {
			const sequence = Math.max(this.#lastSequence, execution.sequence) + 1;
			if (!execution.isInWindow(sequence) || sequence > execution.sequence + BATCHES_IN_FLIGHT)
				return;
			const batch = [...waiting.values()]
				.filter(({ client, number }) => number > (this.#ordered.get(client) ?? 0))
				.slice(0, group.tuning.batchRequests);
			if (batch.length === 0) return;
			outbox.write({ kind: 'accepted', sequence, batch });
			this.accept(sequence, batch);
		}
	}

	/** Votes for a batch that the records imply. A member votes once for each place of a view. */
	accept(sequence: number, batch: Batch): void {
		const { group } = this.#lasting;
		const slot = this.#slotAt(sequence);
		if (slot.accepted !== undefined) return;
		const digest = group.digestOf(batch);
		const statement = { kind: 'prepare', view: this.#number, sequence, digest } as const;
		slot.accepted = { batch, prepare: { ...statement, signature: group.sign(statement) } };
		this.#lastSequence = Math.max(this.#lastSequence, sequence);
		for (const { client, number } of batch) this.#ordered.set(client, number);
		for (const member of group.members) this.#sendVotes(member, slot);
	}

	receive(from: Member, message: Of<PbftMessage, 'pre-prepare' | 'prepare' | 'commit'>): void {
		const { view, sequence } = message;
		if (view !== this.#number || !this.#lasting.execution.isInWindow(sequence)) return;
		const slot = this.#slotAt(sequence);
		if (message.kind === 'commit') slot.commits.add(from, message);
		else if (message.kind === 'prepare') this.#countPrepare(from, message);
		else if (from === this.#primary) this.#prePrepare(message);
		this.#advance(slot);
	}

	help(to: Member, committed: number): void {
		for (const [sequence, slot] of this.#slots) if (sequence > committed) this.#sendVotes(to, slot);
	}

	*records(): Iterable<PbftRecord> {
		if (this.origin !== undefined) yield { ...this.origin, kind: 'new-view' };
		for (const [sequence, { accepted }] of this.#slots) {
			if (accepted !== undefined) yield { kind: 'accepted', sequence, batch: accepted.batch };
		}
	}

	#prePrepare({ view, sequence, batch, signature }: Of<PbftMessage, 'pre-prepare'>): void {
		const { group, outbox } = this.#lasting;
		if (sequence <= this.#inherited.last) return;
		const digest = group.digestOf(batch);
		this.#countPrepare(this.#primary, { kind: 'prepare', view, sequence, digest, signature });
		if (this.#slotAt(sequence).accepted !== undefined || !group.isBatch(batch)) return;
		outbox.write({ kind: 'accepted', sequence, batch });
		this.accept(sequence, batch);
	}

	#countPrepare(from: Member, prepare: Prepare): void {
		const { prepares, phase } = this.#slotAt(prepare.sequence);
		if (phase !== 'open' || prepares.has(from)) return;
		if (this.#lasting.group.hasSigned(from, prepare)) prepares.add(from, prepare);
	}

	#advance(slot: Slot): void {
		if (slot.accepted === undefined) return;
		const { group, outbox, execution, prepared } = this.#lasting;
		const { batch, prepare } = slot.accepted;
		const { view, sequence, digest } = prepare;
		const signatures = slot.prepares.votesFor(digest);
		if (slot.phase === 'open' && signatures.length >= group.quorum) {
			const proof = { kind: 'prepared', view, sequence, batch, signatures } as const;
			slot.phase = 'prepared';
			prepared.set(sequence, proof);
			outbox.write(proof);
			for (const member of group.members) this.#sendCommit(member, prepare);
		}
		if (slot.phase === 'prepared' && slot.commits.votesFor(digest).length >= group.quorum) {
			slot.phase = 'committed';
			execution.commit(sequence, batch);
		}
	}

	#sendVotes(to: Member, { accepted, phase }: Slot): void {
		if (accepted === undefined) return;
		const { group, outbox } = this.#lasting;
		const { batch, prepare } = accepted;
		const { view, sequence, signature } = prepare;
		if (group.self === this.#primary && sequence > this.#inherited.last) {
			outbox.sendAfterSync(to, { kind: 'pre-prepare', view, sequence, batch, signature });
		} else outbox.sendAfterSync(to, prepare);
		if (phase !== 'open') this.#sendCommit(to, prepare);
	}

	#sendCommit(to: Member, { view, sequence, digest }: Prepare): void {
		this.#lasting.outbox.sendAfterSync(to, { kind: 'commit', view, sequence, digest });
	}

	#slotAt(sequence: number): Slot {
		const slot = this.#slots.get(sequence) ?? new Slot();
		this.#slots.set(sequence, slot);
		return slot;
	}
}

/** The batches that a view takes over. Its primary chooses only those behind `last`. */
interface Inheritance {
	readonly batches: ReadonlyMap<number, Batch>;
	readonly last: number;
}

/**
 * Computes the set O of section 4.4: behind the latest checkpoint, the batch of the latest view for
 * each place, and empty batches for gaps. A committed batch was prepared by 2f + 1 members, and a
 * correct one of them is among any 2f + 1 view changes.
 */
function inheritanceOf(changes: NewView['changes']): Inheritance {
	const proofs = changes.flatMap(({ prepared }) => prepared).sort((a, b) => b.view - a.view);
	const low = Math.max(0, ...changes.map(({ stable }) => stable.sequence));
	const last = Math.max(low, ...proofs.map(({ sequence }) => sequence));
	const batches = new Map<number, Batch>();
	for (let sequence = low + 1; sequence <= last; sequence++) {
		batches.set(sequence, proofs.find((proof) => proof.sequence === sequence)?.batch ?? []);
	}
	return { batches, last };
}

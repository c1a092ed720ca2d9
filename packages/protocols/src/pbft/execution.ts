import type { Member, Of } from '../core/core.ts';
import type { Outbox } from '../core/outbox.ts';
import type { Group } from './group.ts';
import {
	type Batch,
	type PbftMessage,
	type PbftRecord,
	type Reply,
	type Request,
	type Stable,
	states,
} from './messages.ts';
import type { DeterministicMachine } from './protocol.ts';
import { dropUpTo, Tally } from './tally.ts';

type Checkpoint = Of<PbftMessage, 'checkpoint'>;

/**
 * Executes committed batches in order, takes checkpoints (section 4.3), and helps members that are
 * behind. None of this depends on the view, so a member that has left a view alone still keeps up.
 */
export class Execution {
	/** The last executed batch. It is never below the stable checkpoint. */
	sequence = 0;
	stable: Stable = { sequence: 0, digest: '', signatures: [] };
	/** The batches that were executed since the last drain. */
	readonly news: { sequence: number; digest: string }[] = [];
	readonly #group: Group;
	readonly #outbox: Outbox<PbftMessage, PbftRecord>;
	readonly #machine: DeterministicMachine;
	#stableState: Uint8Array = new Uint8Array();
	#replies = new Map<Member, Reply>();
	// These four hold only sequence numbers in the window.
	readonly #committed = new Map<number, Batch>();
	readonly #claims = new Map<number, Tally>();
	readonly #checkpoints = new Map<number, { vote: Checkpoint; state: Uint8Array }>();
	readonly #votes = new Map<number, Tally<Checkpoint>>();

	constructor(parts: {
		group: Group;
		outbox: Outbox<PbftMessage, PbftRecord>;
		machine: DeterministicMachine;
	}) {
		this.#group = parts.group;
		this.#outbox = parts.outbox;
		this.#machine = parts.machine;
	}

	isInWindow(sequence: number): boolean {
		return this.#group.isInWindow(this.stable, sequence);
	}

	hasExecuted({ client, number }: Request): boolean {
		return number <= (this.#replies.get(client)?.number ?? 0);
	}

	reply(client: Member): void {
		const reply = this.#replies.get(client);
		if (reply !== undefined) this.#outbox.send(client, { ...reply, kind: 'reply' });
	}

	commit(sequence: number, committed: Batch): void {
		if (sequence <= this.sequence) return;
		this.#committed.set(sequence, committed);
		while (this.#committed.has(this.sequence + 1)) {
			const batch = this.#committed.get(this.sequence + 1) as Batch;
			this.#outbox.write({ kind: 'executed', batch });
			this.#execute(batch);
		}
	}

	receive(from: Member, message: Of<PbftMessage, 'executed' | 'checkpoint' | 'stable'>): void {
		if (message.kind === 'stable') this.#checkState(message);
		else if (!this.isInWindow(message.sequence)) return;
		else if (message.kind === 'executed') this.#countClaim(from, message);
		else this.#countVote(from, message);
	}

	help(to: Member, { stable, executed }: Of<PbftMessage, 'status'>): void {
		if (stable < this.stable.sequence) {
			const state = executed < this.stable.sequence ? this.#stableState : new Uint8Array();
			this.#outbox.send(to, { kind: 'stable', stable: this.stable, state });
		}
		for (const [sequence, batch] of this.#committed) {
			if (sequence > executed) this.#outbox.send(to, { kind: 'executed', sequence, batch });
		}
		for (const { vote } of this.#checkpoints.values()) {
			if (vote.sequence > stable) this.#outbox.sendAfterSync(to, vote);
		}
	}

	*records(): Iterable<PbftRecord> {
		yield { kind: 'stable', stable: this.stable, state: this.#stableState };
		for (let sequence = this.stable.sequence + 1; sequence <= this.sequence; sequence++) {
			yield { kind: 'executed', batch: this.#committed.get(sequence) as Batch };
		}
	}

	replay(record: Of<PbftRecord, 'stable' | 'executed'>): void {
		if (record.kind === 'stable') this.#stabilize(record.stable, record.state);
		else this.#execute(record.batch);
	}

	#execute(batch: Batch): void {
		const sequence = ++this.sequence;
		this.#committed.set(sequence, batch);
		this.news.push({ sequence, digest: this.#group.digestOf(batch) });
		for (const request of batch) {
			// A primary may order a request twice, after a view change or out of malice.
			if (this.hasExecuted(request)) continue;
			const { client, number, operation } = request;
			const result = this.#machine.execute(operation, client);
			this.#replies.set(client, { client, number, result });
			this.reply(client);
		}
		if (sequence % this.#group.tuning.checkpointBatches === 0) this.#takeCheckpoint();
	}

	#takeCheckpoint(): void {
		const group = this.#group;
		// All members have the replies in one order: that of each client's first request.
		const replies = [...this.#replies.values()];
		const state = states.encode({ machine: this.#machine.save(), replies });
		const digest = group.signing.digest(state);
		const statement = { kind: 'checkpoint', sequence: this.sequence, digest } as const;
		const vote = { ...statement, signature: group.sign(statement) };
		this.#checkpoints.set(this.sequence, { vote, state });
		for (const member of group.members) this.#outbox.sendAfterSync(member, vote);
	}

	#countClaim(from: Member, { sequence, batch }: Of<PbftMessage, 'executed'>): void {
		if (sequence <= this.sequence) return;
		const digest = this.#group.digestOf(batch);
		const claims = this.#claims.get(sequence) ?? new Tally();
		this.#claims.set(sequence, claims);
		claims.add(from, { digest });
		if (claims.votesFor(digest).length >= this.#group.witnesses) this.commit(sequence, batch);
	}

	#countVote(from: Member, vote: Checkpoint): void {
		const { sequence, digest } = vote;
		const votes = this.#votes.get(sequence) ?? new Tally();
		if (votes.has(from) || !this.#group.hasSigned(from, vote)) return;
		this.#votes.set(sequence, votes);
		votes.add(from, vote);
		const signatures = votes.votesFor(digest);
		if (signatures.length < this.#group.quorum) return;
		this.#confirm({ sequence, digest, signatures });
	}

	#checkState({ stable, state }: Of<PbftMessage, 'stable'>): void {
		if (stable.sequence <= this.stable.sequence || !this.#group.isStable(stable)) return;
		if (stable.sequence <= this.sequence) this.#confirm(stable);
		else if (this.#group.signing.digest(state) === stable.digest) this.#stabilize(stable, state);
	}

	/** Makes this member's own checkpoint stable, if it has come so far. */
	#confirm(stable: Stable): void {
		const own = this.#checkpoints.get(stable.sequence);
		if (own === undefined) return;
		if (own.vote.digest !== stable.digest) {
			throw new Error(
				`The state after batch ${stable.sequence} differs from that of the others. Is the machine deterministic?`,
			);
		}
		this.#stabilize(stable, own.state);
	}

	#stabilize(stable: Stable, state: Uint8Array): void {
		this.stable = stable;
		this.#stableState = state;
		for (const kept of [this.#committed, this.#claims, this.#checkpoints, this.#votes]) {
			dropUpTo(kept, stable.sequence);
		}
		if (this.sequence >= stable.sequence) return;
		const { machine, replies } = states.decode(state);
		this.#machine.load(machine);
		this.#replies = new Map(replies.map((reply) => [reply.client, reply]));
		this.sequence = stable.sequence;
		const next = this.#committed.get(this.sequence + 1);
		if (next !== undefined) this.commit(this.sequence + 1, next);
	}
}

import type { Member } from '../core/core.ts';
import { tuned } from '../core/tuning.ts';
import { limits } from '../limits.ts';
import {
	type Batch,
	batches,
	type NewView,
	type Prepared,
	type Request,
	type Signature,
	type Stable,
	type Statement,
	statements,
	type ViewChange,
} from './messages.ts';
import type { PbftParty, PbftTuning, Signing } from './protocol.ts';

const DEFAULTS: PbftTuning = {
	timeoutMs: 1_000,
	repeatMs: 100,
	checkpointBatches: 32,
	batchRequests: 32,
};

/** The parties of a group as one of them sees them, and the checks of all that they sign. */
export class Group {
	readonly self: Member;
	readonly members: readonly Member[];
	readonly tuning: PbftTuning;
	readonly signing: Signing;
	/** f + 1: so many members include a correct one. */
	readonly witnesses: number;
	/** 2f + 1: two sets of so many members share a correct one. */
	readonly quorum: number;
	readonly #clients: ReadonlySet<Member>;

	constructor({ self, members, signing, tuning }: PbftParty, clients: readonly Member[] = []) {
		if (![4, 7].includes(members.length) || new Set(members).size !== members.length) {
			throw new TypeError(`PBFT needs 4 or 7 members with different names, not [${members}].`);
		}
		const f = (members.length - 1) / 3;
		this.self = self;
		this.members = members.toSorted();
		this.tuning = tuned(DEFAULTS, tuning);
		if (Math.max(this.tuning.batchRequests, this.tuning.checkpointBatches) > limits.pbftTuning) {
			throw new TypeError(
				`batchRequests and checkpointBatches must be at most ${limits.pbftTuning}.`,
			);
		}
		this.signing = signing;
		this.witnesses = f + 1;
		this.quorum = 2 * f + 1;
		this.#clients = new Set(clients);
	}

	primaryOf(view: number): Member {
		return this.members[view % this.members.length] as Member;
	}

	/** Whether a sequence number lies between the water marks of a checkpoint (section 4.3). */
	isInWindow({ sequence: low }: Stable, sequence: number): boolean {
		return sequence > low && sequence <= low + 2 * this.tuning.checkpointBatches;
	}

	digestOf(batch: Batch): string {
		return this.signing.digest(batches.encode(batch));
	}

	sign(statement: Statement): Uint8Array {
		return this.signing.sign(statements.encode(statement));
	}

	hasSigned(signer: Member, signed: Statement & { readonly signature: Uint8Array }): boolean {
		return this.signing.verify(signer, statements.encode(signed), signed.signature);
	}

	isRequest(request: Request): boolean {
		const { client, operation } = request;
		if (!this.#clients.has(client) || operation.length > limits.operationBytes) return false;
		return this.hasSigned(client, { ...request, kind: 'request' });
	}

	/** One request for each client, or a primary could prepare more than the message of a new view can carry. */
	isBatch(batch: Batch): boolean {
		if (new Set(batch.map(({ client }) => client)).size < batch.length) return false;
		return batch.length <= this.tuning.batchRequests && batch.every((one) => this.isRequest(one));
	}

	isStable({ sequence, digest, signatures }: Stable): boolean {
		if (sequence === 0) return digest === '' && signatures.length === 0;
		return this.#isCertified({ kind: 'checkpoint', sequence, digest }, signatures);
	}

	isViewChange(change: ViewChange): boolean {
		const { member, view, stable, prepared } = change;
		return (
			this.hasSigned(member, { ...change, kind: 'view-change' }) &&
			this.isStable(stable) &&
			new Set(prepared.map(({ sequence }) => sequence)).size === prepared.length &&
			prepared.every((one) => one.view < view && this.isInWindow(stable, one.sequence)) &&
			prepared.every((one) => this.#isPrepared(one))
		);
	}

	isNewView(newView: NewView): boolean {
		const { view, changes } = newView;
		return (
			this.hasSigned(this.primaryOf(view), { ...newView, kind: 'new-view' }) &&
			this.#isQuorum(changes) &&
			changes.every((change) => change.view === view && this.isViewChange(change))
		);
	}

	#isPrepared({ view, sequence, batch, signatures }: Prepared): boolean {
		const digest = this.digestOf(batch);
		return this.#isCertified({ kind: 'prepare', view, sequence, digest }, signatures);
	}

	#isCertified(statement: Statement, signatures: readonly Signature[]): boolean {
		const data = statements.encode(statement);
		return (
			this.#isQuorum(signatures) &&
			signatures.every(({ member, signature }) => this.signing.verify(member, data, signature))
		);
	}

	#isQuorum(signatures: readonly Signature[]): boolean {
		const signers = this.members.filter((name) => signatures.some(({ member }) => member === name));
		return signers.length === signatures.length && signers.length >= this.quorum;
	}
}

import { bytes, text, type Variants, whole } from '../core/codec.ts';
import type { Member, Of } from '../core/core.ts';
import type { Sender } from '../core/outbox.ts';
import type { Local } from './local.ts';
import type { PieceRequest, Snapshot } from './protocol.ts';

export type TransferMessage =
	| { readonly kind: 'fetch'; readonly digest: string; readonly offset: number }
	| {
			readonly kind: 'piece';
			readonly digest: string;
			readonly offset: number;
			readonly bytes: Uint8Array;
	  };

export const transferMessages: Variants<TransferMessage> = {
	fetch: { digest: text, offset: whole },
	piece: { digest: text, offset: whole, bytes },
};

interface Download {
	readonly snapshot: Snapshot;
	from: Member;
	offset: number;
	advancedAtMs: number;
}

/**
 * Copies a snapshot between members. The receiver fetches one piece after another, at the pace of
 * its disk. The sender only repeats its offer, which resumes a transfer at the first missing byte.
 * A snapshot holds only decided entries, so these messages need no term.
 */
export class SnapshotTransfer {
	readonly #local: Local;
	readonly #outbox: Sender<TransferMessage>;
	#download: Download | undefined;
	#isStoring = false;
	#servedAtMs = -Infinity;

	constructor(local: Local, outbox: Sender<TransferMessage>) {
		this.#local = local;
		this.#outbox = outbox;
	}

	get isSending(): boolean {
		return this.#local.isRecent(this.#servedAtMs);
	}

	offered(from: Member, snapshot: Snapshot): void {
		const { nowMs, tuning } = this.#local;
		const download = this.#download;
		if (this.#isStoring) return;
		if (download?.snapshot.digest === snapshot.digest) {
			download.from = from;
			if (nowMs - download.advancedAtMs < tuning.heartbeatMs) return;
		} else {
			// A late offer, or one of a second member, must not undo a transfer that advances.
			if (download !== undefined && this.#local.isRecent(download.advancedAtMs)) return;
			this.#download = { snapshot, from, offset: 0, advancedAtMs: nowMs };
		}
		this.#fetch();
	}

	receive(from: Member, message: TransferMessage): void {
		if (message.kind === 'fetch') this.#load(from, message);
		else this.#store(message);
	}

	loaded({ to, digest, offset }: PieceRequest, bytes: Uint8Array): void {
		this.#outbox.send(to, { kind: 'piece', digest, offset, bytes });
	}

	stored(): void {
		this.#isStoring = false;
		if (this.#download === undefined) return;
		this.#download.advancedAtMs = this.#local.nowMs;
		if (this.#download.offset < this.#download.snapshot.sizeBytes) this.#fetch();
		else this.#download = undefined;
	}

	#fetch(): void {
		const { from, snapshot, offset } = this.#download as Download;
		if (snapshot.position.index <= this.#local.log.decided.index) this.#download = undefined;
		else this.#outbox.send(from, { kind: 'fetch', digest: snapshot.digest, offset });
	}

	#load(to: Member, { digest, offset }: Of<TransferMessage, 'fetch'>): void {
		const { log, tuning, results, nowMs } = this.#local;
		if (log.snapshot?.digest !== digest || offset > log.snapshot.sizeBytes) return;
		this.#servedAtMs = nowMs;
		const sizeBytes = Math.min(tuning.messageBytes, log.snapshot.sizeBytes - offset);
		results.piecesToLoad.push({ to, digest, offset, sizeBytes });
	}

	#store({ digest, offset, bytes }: Of<TransferMessage, 'piece'>): void {
		const download = this.#download;
		if (this.#isStoring || download?.snapshot.digest !== digest) return;
		if (offset !== download.offset) return;
		download.offset += bytes.length;
		this.#isStoring = true;
		this.#local.results.piecesToStore.push({ snapshot: download.snapshot, offset, bytes });
	}
}

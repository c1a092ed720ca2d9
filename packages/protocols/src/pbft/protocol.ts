import type { Core, Effects, Formats, Input, Member } from '../core/core.ts';
import type { PbftMessage, PbftRecord } from './messages.ts';

/** Runs a deterministic machine on 3f + 1 members, of which f may do anything. */
export interface PbftProtocol extends Formats<PbftMessage, PbftRecord> {
	readonly name: 'pbft';
	/** @throws {TypeError} The members or the tuning are invalid. */
	create(options: PbftOptions): Core<Input<PbftMessage>, PbftEffects>;
	/** @throws {TypeError} The members or the tuning are invalid. */
	createClient(options: PbftParty): Core<Input<PbftMessage> | PbftCall, PbftClientEffects>;
}

/** The cryptography of one party, such as Ed25519 and SHA-256. Use its keys for one group only. */
export interface Signing {
	/** Returns at most 8 KiB. */
	sign(data: Uint8Array): Uint8Array;
	/** Returns `false` for an unknown signer or a malformed signature. */
	verify(signer: Member, data: Uint8Array, signature: Uint8Array): boolean;
	/** A hash that resists collisions, of at most 256 bytes. */
	digest(data: Uint8Array): string;
}

/** A state machine that does the same at every member: no clock, no chance, no I/O. */
export interface DeterministicMachine {
	/** Returns the result. It must not throw, whatever a client sends. */
	execute(operation: Uint8Array, client: Member): Uint8Array;
	/** Equal states must give equal bytes, which must fit one message. */
	save(): Uint8Array;
	load(state: Uint8Array): void;
}

/** Positive whole numbers, the same at all members. */
export interface PbftTuning {
	/** The wait for a request before a view change; it doubles with each in a row. Default: 1,000. */
	readonly timeoutMs: number;
	/** The time between repeats of messages that may be lost. Default: 100. */
	readonly repeatMs: number;
	/** Batches between checkpoints, at most 64. Members keep twice as many. Default: 32. */
	readonly checkpointBatches: number;
	/** Requests in one batch, at most 64. Default: 32. */
	readonly batchRequests: number;
}

/** A member or a client. */
export interface PbftParty {
	readonly self: Member;
	/** 4 or 7 names. */
	readonly members: readonly Member[];
	readonly signing: Signing;
	readonly tuning?: Partial<PbftTuning>;
}

/** The start or restart of a member. */
export interface PbftOptions extends PbftParty {
	/** The parties that may call, the same at all members. */
	readonly clients: readonly Member[];
	/** In its initial state. The core brings it up to date. */
	readonly machine: DeterministicMachine;
	/** All records of this member, which must be durable. One that lost some counts among the f. */
	readonly records: readonly PbftRecord[];
	readonly nowMs: number;
}

/** The effects of a member. Replies to clients are among its messages. */
export interface PbftEffects extends Effects<PbftMessage, PbftRecord> {
	/** The view that the member is in, or is changing to. */
	readonly view: number;
	/** The batches that the machine has executed. A transfer of state skips some. */
	readonly executed: readonly { readonly sequence: number; readonly digest: string }[];
}

/** A client's call. It replaces a pending one, whose outcome then stays unknown. */
export interface PbftCall {
	readonly kind: 'call';
	/** From 1, and higher than that of every earlier call of this client, also over restarts. */
	readonly number: number;
	/** At most 4 KiB, or `step` throws a `TypeError`. */
	readonly operation: Uint8Array;
}

/** The effects of a client, which writes no records. */
export interface PbftClientEffects extends Effects<PbftMessage, PbftRecord> {
	readonly replies: readonly { readonly number: number; readonly result: Uint8Array }[];
}

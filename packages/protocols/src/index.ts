/**
 * Consensus protocols as pure state machines. A runtime gives them a network, a disk and a clock.
 *
 * @module
 */

export {
	Autoscaler,
	type Load,
	type ScalingDecision,
	type ScalingPolicy,
} from './autoscaling/autoscaler.ts';
export type { Codec } from './core/codec.ts';
export type { Core, Effects, Envelope, Formats, Input, Member } from './core/core.ts';
export type {
	Change,
	Decided,
	LogCore,
	LogEffects,
	LogInput,
	LogOptions,
	LogProtocol,
	Membership,
	Piece,
	PieceRequest,
	Position,
	Proposal,
	Rejection,
	Snapshot,
	Status,
	Tuning,
} from './log/protocol.ts';
export type { PaxosMessage, PaxosRecord } from './paxos/messages.ts';
export { paxos } from './paxos/paxos.ts';
export type { PbftMessage, PbftRecord } from './pbft/messages.ts';
export { pbft } from './pbft/pbft.ts';
export type {
	DeterministicMachine,
	PbftCall,
	PbftClientEffects,
	PbftEffects,
	PbftOptions,
	PbftParty,
	PbftProtocol,
	PbftTuning,
	Signing,
} from './pbft/protocol.ts';
export type { RaftMessage, RaftRecord } from './raft/messages.ts';
export { raft } from './raft/raft.ts';

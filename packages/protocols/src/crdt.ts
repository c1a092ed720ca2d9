/**
 * Conflict-free replicated data types, without I/O. A runtime stores their differences and carries them between replicas.
 *
 * @module
 */

export {
	type Crdt,
	type CrdtCounter,
	type CrdtMap,
	type CrdtRegister,
	type CrdtReplica,
	type CrdtSet,
	counter,
	mapOf,
	register,
	set,
} from './crdt/data-types.ts';
export {
	type CrdtEntry,
	type CrdtPath,
	type CrdtState,
	type DotStore,
	dotStore,
} from './crdt/dot-store.ts';
export type { Dot, Dots } from './crdt/dots.ts';

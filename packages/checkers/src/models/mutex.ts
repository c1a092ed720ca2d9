import type { Operation } from '../history/operation.ts';
import { hashValue } from './hashing.ts';
import { type Model, rejected } from './model.ts';
import { showCall } from './showing.ts';

/**
 * An operation on a lock. `client` is the holder, which may continue as another process after a
 * timeout.
 */
export interface MutexInput {
	readonly kind: 'acquire' | 'release';
	readonly client: number | string;
}

/** Whether it succeeded. `false`: another client held the lock, or the releasing client did not. */
export type MutexOutput = boolean;

/** The client that holds the lock; null while it is free. */
type Holder = number | string | null;

/** A lock that only its holder can release. It does not expire: see `fencedLock` for leases. */
export function mutex(): Model<Holder, MutexInput, MutexOutput> {
	return {
		name: 'mutex',
		init: null,
		step: (holder, { kind, client }, output) => {
			const isDone = kind === 'acquire' ? holder === null : holder === client;
			if (output !== undefined && output !== isDone) return rejected;
			if (!isDone) return holder;
			return kind === 'acquire' ? client : null;
		},
		changesNothing: (_input, output) => !output,
		equals: Object.is,
		hash: hashValue,
		describe,
		describeState: (holder) => (holder === null ? 'free' : `held by ${holder}`),
	};
}

function describe(operation: Operation<MutexInput, MutexOutput>): string {
	const { input, output } = operation;
	const result = output === false ? 'rejected' : undefined;
	return showCall(`${input.kind} by ${input.client}`, operation, result);
}

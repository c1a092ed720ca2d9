import type { Operation } from '../history/operation.ts';
import { mix } from './hashing.ts';
import { type Model, rejected } from './model.ts';
import { showCall } from './showing.ts';

/** An operation on a lock that gives each holder a higher fencing token. */
export type FencedLockInput =
	| { readonly kind: 'acquire' }
	| { readonly kind: 'release'; readonly token: number }
	/** A write to the resource that the lock protects. The resource checks the token. */
	| { readonly kind: 'write'; readonly token: number };

/**
 * `acquire`: the token, or `null` if another client holds the lock. `release`: whether the token
 * still held the lock. `write`: whether the resource accepted it.
 */
export type FencedLockOutput = number | boolean | null;

interface FencedLockState {
	/** The token that holds the lock, or `null`; `UNSEEN` if its acquire got no response. */
	readonly holder: number | null;
	/** The highest token granted. */
	readonly granted: number;
	/** The highest token that the resource has seen. */
	readonly seen: number;
}

/** Tokens are positive. */
const UNSEEN = 0;

/**
 * A lock that grants fencing tokens, and a resource that checks them (Kleppmann, "How to do
 * distributed locking", 2016): each token is higher than all earlier ones, and the resource accepts
 * a write only if it has seen no higher token.
 *
 * With `expires`, a grant may end at any time, so two clients may believe that they hold the lock;
 * the tokens still keep the older one out. Without it, a grant lasts until its release. A grant
 * without a response counts with the lowest possible token.
 */
export function fencedLock({
	expires,
}: {
	readonly expires: boolean;
}): Model<FencedLockState, FencedLockInput, FencedLockOutput> {
	return {
		name: 'fenced-lock',
		init: { holder: null, granted: 0, seen: 0 },
		step: (state, input, output) => {
			if (input.kind === 'acquire') return acquire(state, output, expires);
			if (input.kind === 'release') return release(state, input.token, output, expires);
			const isThrough = input.token >= state.seen;
			if (output !== undefined && output !== isThrough) return rejected;
			return isThrough ? { ...state, seen: input.token } : state;
		},
		changesNothing: ({ kind }, output) =>
			kind === 'acquire' ? output === null : output === false && (kind === 'write' || !expires),
		equals: (a, b) => a.holder === b.holder && a.granted === b.granted && a.seen === b.seen,
		hash: ({ holder, granted, seen }) => mix(mix(holder ?? -1, granted), seen),
		describe,
		describeState: ({ holder, granted, seen }) => {
			const held = holder === null ? 'free' : `held under token ${holder || '?'}`;
			return `${held}, highest token granted ${granted}, seen ${seen}`;
		},
	};
}

function acquire(
	state: FencedLockState,
	output: FencedLockOutput | undefined,
	expires: boolean,
): FencedLockState | typeof rejected {
	const { holder, granted } = state;
	if (output === null) return holder === null ? rejected : state;
	if (holder !== null && !expires) return rejected;
	if (output === undefined) return { ...state, holder: UNSEEN, granted: granted + 1 };
	if (typeof output !== 'number' || output <= granted) return rejected;
	return { ...state, holder: output, granted: output };
}

function release(
	state: FencedLockState,
	token: number,
	output: FencedLockOutput | undefined,
	expires: boolean,
): FencedLockState | typeof rejected {
	const { holder, granted } = state;
	const isHeld = holder === token || (holder === UNSEEN && token >= granted);
	const free = { ...state, holder: null, granted: Math.max(granted, token) };
	if (output === true || output === undefined) return isHeld ? free : rejected;
	// A token may lose an expiring lock without a release.
	if (isHeld) return expires ? free : rejected;
	return state;
}

function describe(operation: Operation<FencedLockInput, FencedLockOutput>): string {
	const { input, output } = operation;
	if (input.kind === 'acquire') {
		return showCall('acquire', operation, output === null ? 'held' : `token ${output}`);
	}
	const result = output === false ? 'rejected' : 'done';
	return showCall(`${input.kind} under token ${input.token}`, operation, result);
}

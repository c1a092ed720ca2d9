import type { Codec } from './codec.ts';

/**
 * The name of a member. It stands for one disk: a member that has lost records has forgotten its
 * promises, and must join again under a new name.
 */
export type Member = string;

/**
 * A protocol at one member, as a state machine without I/O, clock or promises. A runtime gives it
 * any number of inputs, drains it, and carries out the effects. Inputs between two drains share
 * their messages and their sync. Neither side changes a value after it has passed it on.
 */
export interface Core<In, Out> {
	/**
	 * @param nowMs A monotonic clock of this process. Safety does not depend on it.
	 * @throws {Error} An invariant is broken. End the process.
	 */
	step(nowMs: number, input: In): void;
	/** Returns the effects since the last call. A new core has effects too. */
	drain(): Out;
}

/** The inputs of every core. */
export type Input<M> =
	/** The time `wakeAtMs` has come. An early or repeated wake does no harm. */
	| { readonly kind: 'wake' }
	/** The runtime has authenticated the sender. */
	| { readonly kind: 'message'; readonly from: Member; readonly message: M };

/**
 * A message to send. The network may lose, double and reorder messages to others. The runtime
 * delivers those of a member to itself, which notify a core that its records are durable.
 */
export interface Envelope<M> {
	readonly to: Member;
	readonly message: M;
	/** Hold the message until so many records are durable, counted from the creation of the core. */
	readonly after: number;
}

/** The effects of every core, with messages `M` and records `R`. */
export interface Effects<M, R> {
	/** Write these behind the earlier ones, and sync. A crash may lose any end that is not synced. */
	readonly records: readonly R[];
	/** Whether `records` replace all earlier ones. A crash must leave the old or all of the new. */
	readonly startsOver: boolean;
	readonly messages: readonly Envelope<M>[];
	/** The time of the next `wake`, in place of earlier ones; `Infinity` for none. */
	readonly wakeAtMs: number;
}

/** The bytes of a protocol, on the wire and on disk. */
export interface Formats<M, R> {
	readonly messages: Codec<M>;
	readonly records: Codec<R>;
}

/** The members of the union `T` with the kind `K`. */
export type Of<T, K> = Extract<T, { readonly kind: K }>;

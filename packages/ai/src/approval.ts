import type { Needs, PieceOf, Saga, Schema, SignalsOf, StreamingStep } from 'flotilla';
import { checkOptions, journaledStep, type Steps } from './journaled-step.ts';

/** A tool call that waits for a decision. */
export interface ApprovalRequest<Input> {
	/** A UUID. The signal with the decision must have it in its `key` field. */
	readonly id: string;
	readonly input: Input;
}

/** The options of `approval`. */
export interface ApprovalOptions<Input, Piece> {
	/** Tells a person about the request. It runs as a step, so it may `write` a piece or call a service. */
	readonly ask: (request: ApprovalRequest<Input>, step: StreamingStep<Piece>) => unknown;
	/** The time after which the tool call is denied: at most 10 years. Default: no limit. */
	readonly timeoutMs?: number;
}

interface Decision {
	readonly approved: boolean;
	/** The model gets it. */
	readonly reason?: string | undefined;
}

/** The names of the signals that have a key and carry a decision. */
type DecisionSignal<Signals> = {
	[Name in keyof Signals]: Signals[Name] extends {
		readonly key: string;
		readonly data: Schema<unknown, Decision>;
	}
		? Name
		: never;
}[keyof Signals] &
	string;

interface Waits {
	wait(name: string, options: { key: string; timeoutMs: number }): Promise<Decision | undefined>;
}

/**
 * Returns a function for the SDK's option `toolApproval` that asks a person, and lets the saga wait for the decision. A decision
 * names its request, so a repeated or late one never approves another tool call.
 *
 * @param signal A signal of the contract with a `key`, whose data has `approved` and may have `reason`.
 * @example
 * toolApproval: { refund: approval(s, 'decision', { ask: ({ id }, { write }) => write({ approve: id }) }) }
 */
export function approval<C, N extends Needs, U, Input>(
	s: Saga<C, N, U>,
	signal: DecisionSignal<SignalsOf<C>>,
	options: ApprovalOptions<Input, PieceOf<C>>,
): (input: Input) => Promise<{ type: 'approved' | 'denied'; reason?: string }> {
	checkOptions('`approval`', options, ['ask', 'timeoutMs']);
	const { ask, timeoutMs = Number.POSITIVE_INFINITY } = options;
	// The compiler cannot resolve the signals of an unknown contract. The saga checks the name and the key.
	const handle: Steps<PieceOf<C>> & Waits = s as never;
	return async (input) => {
		// The id of a tool call would not do: some providers use the same one in each response.
		const key = await journaledStep(handle, { name: `ask ${signal}` }, async (step) => {
			await ask({ id: step.idempotencyKey, input }, step);
			return step.idempotencyKey;
		});
		const decision = await handle.wait(signal, { key, timeoutMs });
		const reason = decision === undefined ? 'Nobody decided in time.' : decision.reason;
		return {
			type: decision?.approved === true ? 'approved' : 'denied',
			...(reason !== undefined && { reason }),
		};
	};
}

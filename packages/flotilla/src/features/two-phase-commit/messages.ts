import { transactionId } from '../../call/call-request.ts';
import { fieldsOf, text } from '../../transport/fields.ts';
import { malformed } from '../../transport/frame.ts';
import type { Outcome } from './protocol.ts';

/** Notifies a participant of the outcome of a transaction. */
export interface OutcomeMessage {
	readonly transaction: string;
	/** The name of the service that took part. */
	readonly participant: string;
	readonly outcome: Outcome;
}

/** @throws {FlotillaError} `FLOTILLA_FRAME_MALFORMED` */
export function decodeOutcome(body: Uint8Array): OutcomeMessage {
	const fields = fieldsOf(body);
	const outcome = text(fields, 'outcome');
	if (outcome !== 'commit' && outcome !== 'abort')
		throw malformed(`'${outcome}' is not an outcome`);
	const transaction = transactionId(fields, 'transaction');
	return { transaction, participant: text(fields, 'participant'), outcome };
}

/** The question of a participant. The response is an outcome or `undecided`, as text. */
export interface OutcomeQuestion {
	readonly transaction: string;
}

/** @throws {FlotillaError} `FLOTILLA_FRAME_MALFORMED` */
export function decodeQuestion(body: Uint8Array): OutcomeQuestion {
	return { transaction: transactionId(fieldsOf(body), 'transaction') };
}

/** The name of the service that coordinates a transaction. */
export function coordinatorOf(transaction: string): string {
	return transaction.slice(0, transaction.indexOf('/'));
}

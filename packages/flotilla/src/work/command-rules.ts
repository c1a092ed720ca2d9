import type { CallContext } from '../call/call-context.ts';
import type { CommandLife } from '../call/command-life.ts';
import { thrownByUser } from '../call/failure.ts';
import { sameJson } from '../call/input-digest.ts';
import { misuse } from '../call/misuse.ts';
import { isDeclaredError } from '../contract/declared-error.ts';
import { type Effect, FlotillaError } from '../errors/flotilla-error.ts';

/** The handler of a command. */
export type Handler = (input: never, call: never) => unknown;

/** Throws unless a call may begin its one transaction now. */
export function checkMayBegin(call: CallContext): CommandLife {
	const { command, operation } = call;
	if (command === undefined) {
		const message = `The query ${operation.address} called 'tx'.`;
		throw new FlotillaError('FLOTILLA_TX_OUTSIDE_COMMAND', message);
	}
	if (command.state !== 'running') {
		const message = `${operation.address} opened a second transaction.`;
		const details = { operation: operation.address };
		const options = { effect: command.effect, details };
		throw misuse(call, new FlotillaError('FLOTILLA_TX_SECOND', message, options));
	}
	const stopped = call.cancellation.reason;
	if (stopped !== undefined) {
		const message = `${operation.address} was cancelled before its transaction began.`;
		throw new FlotillaError(stopped.code, message, { effect: 'none', cause: stopped });
	}
	if (command.hasResponded) {
		const message = `${operation.address} opened a transaction after its caller had a response.`;
		throw new FlotillaError('FLOTILLA_TX_CLOSED', message);
	}
	return command;
}

/** Runs the handler, and rejects a response that contradicts the outcome of its transaction. */
export async function runHandler(
	handler: Handler,
	input: never,
	call: CallContext,
): Promise<unknown> {
	const { command, operation } = call;
	let problem: string;
	try {
		const result = await (command
			? command.enterHandler(handler, input, call as never)
			: handler(input, call as never));
		command?.leaveHandler('returned');
		if (command?.effect !== 'unknown') return result;
		problem =
			'returned without awaiting its transaction, or ignored its error, so the outcome is unknown';
	} catch (error) {
		const isResponse = isDeclaredError(error) && error.operation === operation.address;
		command?.leaveHandler(isResponse ? 'declared' : { error });
		if (!isResponse || command?.effect === 'none') throw thrownByUser(call, error);
		problem = `threw '${error.code}', but its transaction did not fail`;
	}
	throw mismatch(call, problem, command?.effect === 'done' ? 'done' : 'unknown');
}

/** Wraps the handler of an `idempotent` command of a service that has no database. */
export function withoutRecords(handler: Handler): Handler {
	return (input, call) => runHandler(handler, input, call);
}

/** Returns the result of a handler if it is the one that its transaction recorded. */
export function checkSameResult(call: CallContext, returned: unknown, recorded: unknown): unknown {
	if (call.operation.output === undefined || sameJson(returned, recorded)) return returned;
	throw mismatch(call, 'returned something other than the result of its transaction', 'done');
}

function mismatch(
	{ operation: { address } }: CallContext,
	problem: string,
	effect: Effect,
): FlotillaError {
	const details = { operation: address };
	return new FlotillaError('FLOTILLA_TX_RESULT_MISMATCH', `${address} ${problem}.`, {
		effect,
		details,
	});
}

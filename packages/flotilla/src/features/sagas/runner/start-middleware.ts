import type { CallContext } from '../../../call/call-context.ts';
import { upcastInput } from '../../../call/sent-input.ts';
import type { WithMiddleware } from '../../../service/feature.ts';
import type { Attempts, SagaAttempt } from './handle.ts';
import type { SagaCommand } from './step-calls.ts';

/**
 * Shows the middleware each saga that no call has started, before its first step. Like that of a job, a rejection is a failed
 * attempt. `next` resolves at once, because the code of a saga may wait for years.
 */
export function behindMiddleware(
	commands: ReadonlyMap<string, SagaCommand>,
	attempts: Attempts,
	withMiddleware: WithMiddleware,
): ReadonlyMap<string, SagaCommand> {
	const guarded = (command: SagaCommand): SagaCommand => {
		const { operation, handler } = command;
		const admit = withMiddleware(operation, start);
		if (admit === start) return command;
		return {
			...command,
			handler: async (input: never, call: CallContext) => {
				if (isStarting(attempts.get(call)))
					await admit(input, new Proxy(call, withCurrentInput) as never);
				return handler(input, call as never);
			},
		};
	};
	return new Map([...commands].map(([address, command]) => [address, guarded(command)]));
}

function start(): void {}

function isStarting(current: SagaAttempt | undefined): boolean {
	if (current === undefined || current.journal.size > 0) return false;
	const { caller, run, rejection } = current.saga;
	return caller === undefined && run === 1 && rejection === undefined;
}

/** The call of an attempt has the input as it was stored. */
const withCurrentInput: ProxyHandler<CallContext> = {
	get(call, name) {
		if (name !== 'input') return Reflect.get(call, name);
		const current = upcastInput(call.operation, call.sent);
		return 'value' in current ? current.value : undefined;
	},
};

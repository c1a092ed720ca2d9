// A model sees neither the tools nor the `toolApproval` of a call. Only the SDK's telemetry tells why a loop has ended.

import { AsyncLocalStorage } from 'node:async_hooks';
import { registerTelemetry, type Telemetry } from 'ai';
import { currentContext, misuse } from 'flotilla/internal';
import { finalError } from './journaled-step.ts';

const checked = new AsyncLocalStorage<true>();

/**
 * Fails a saga whose loop the SDK ends to wait for an approval, because nobody would be asked. It records nothing, and has no
 * effect outside of a saga or inside a step. It is registered globally, so only a call with its own `telemetry.integrations` lists it.
 *
 * @example
 * generateText({ model, tools, prompt, telemetry: { integrations: [approvalCheck, mine] } })
 */
export const approvalCheck: Telemetry = {
	executeLanguageModelCall: ({ execute }) => checked.run(true, execute),
	onEnd(event) {
		if (!('stoppedBy' in event) || event.stoppedBy !== 'approval') return;
		const subject = 'A tool call needs an approval, but nobody was asked';
		const remedy =
			"Replace `needsApproval` and 'user-approval' with `approval` in `toolApproval`, and retry the saga.";
		// The SDK ignores the errors of its callbacks.
		misuse(currentContext(), finalError('FLOTILLA_INPUT_INVALID', subject, remedy));
	},
};

registerTelemetry(approvalCheck);

/** Whether `approvalCheck` will see the end of the call whose request the SDK is sending. */
export function isApprovalChecked(): boolean {
	return checked.getStore() === true;
}

/** For a request with tools whose call has switched `approvalCheck` off. */
export function uncheckedApprovals(): Error {
	const remedy =
		'With tools, `telemetry` must be enabled, and its `integrations` must list `approvalCheck`. To record nothing, pass `telemetry: { integrations: [approvalCheck] }`.';
	return finalError('FLOTILLA_INPUT_INVALID', 'The request to the model was not sent', remedy);
}

// The SDK rejects some responses only after the step has ended. Each replay would get the same response from the journal and
// fail alike, so the step makes these checks first.

import { NoObjectGeneratedError, NoOutputGeneratedError, type OutputInterface } from 'ai';
import { finalError } from './journaled-step.ts';
import type { Generated, Params } from './provider-types.ts';

/** The parts of a response that the checks need. */
export interface Reply {
	readonly text: string;
	readonly toolCalls: readonly { readonly toolName: string; readonly providerExecuted?: boolean }[];
	readonly finishReason: Generated['finishReason']['unified'];
}

/** Whether a complete response to this request may still be unusable. */
export function isConstrained({ responseFormat, toolChoice }: Params): boolean {
	return responseFormat?.type === 'json' || (toolChoice?.type ?? 'auto') !== 'auto';
}

/** A request has only the JSON Schema of its output, which lacks refinements, so the model needs the output itself. */
export async function checkOutputOption(
	{ responseFormat }: Params,
	output: OutputInterface | undefined,
): Promise<void> {
	if (responseFormat?.type !== 'json') return;
	if (JSON.stringify(responseFormat) === JSON.stringify(await output?.responseFormat)) return;
	const cause = new TypeError('Give `durableModel` the same `output` as the call of the SDK.');
	throw finalError('FLOTILLA_INPUT_INVALID', 'The request to the model was not sent', cause);
}

/** Fails the attempt if the SDK would reject the response. */
export async function checkUsable(
	reply: Reply,
	params: Params,
	output: OutputInterface | undefined,
): Promise<void> {
	const { text, toolCalls, finishReason } = reply;
	try {
		checkToolChoice(reply, params);
		const isLast = toolCalls.every((call) => call.providerExecuted);
		// The SDK only copies the second argument into its error.
		if (isLast && params.responseFormat?.type === 'json')
			await output?.parseCompleteOutput({ text }, { finishReason } as never);
	} catch (error) {
		// The causes of the error quote the response, which must not reach the log.
		const problem = String(error);
		const subject = `The response of the model ended with '${finishReason}' and cannot be used`;
		if (finishReason === 'length' || finishReason === 'content-filter')
			throw finalError('FLOTILLA_OUTPUT_INVALID', subject, problem);
		throw new Error(`${subject}: ${problem}`);
	}
}

/** The step cannot reject a response with tool calls: a loop may end with one, as long as the saga does not read its output. */
export function finalIfNoOutput(error: unknown): unknown {
	if (!NoOutputGeneratedError.isInstance(error) && !NoObjectGeneratedError.isInstance(error))
		return error;
	const subject = 'The saga read the `output` of a loop that ended on a tool call';
	// The causes of the error quote the response, which must not reach the log.
	const remedy = `${error.message} Let \`stopWhen\` allow more steps, or check \`stoppedBy\` first, and retry the saga.`;
	return finalError('FLOTILLA_OUTPUT_INVALID', subject, remedy);
}

function checkToolChoice({ toolCalls, finishReason }: Reply, { toolChoice }: Params): void {
	if (toolChoice === undefined || toolChoice.type === 'auto') return;
	const hasCalled = toolCalls.some(
		({ toolName }) => toolChoice.type !== 'tool' || toolName === toolChoice.toolName,
	);
	const isObeyed =
		toolChoice.type === 'none' ? !hasCalled : hasCalled || finishReason === 'interrupted';
	if (!isObeyed) throw new Error('It does not follow `toolChoice`.');
}

import type { ToolSet } from 'ai';
import { DeclaredError, isDeclaredError, type StreamingStep } from 'flotilla';
import { currentContext, misuse } from 'flotilla/internal';
import { checkOptions, journaledStep, type RetryOptions, type Steps } from './journaled-step.ts';

const stepKey = Symbol.for('flotilla.ai.step');

/**
 * Returns the same tools, with each call as a step named `tool NAME`. A declared error reaches the model with its data.
 * After any other error the saga retries the step. A tool without `execute` stays as it is.
 *
 * @param options Apply to each of the tools.
 * @throws {TypeError} A tool has `needsApproval`, with which the SDK ends its loop and asks nobody.
 */
export function durableTools<Tools extends ToolSet, Piece = never>(
	s: Steps<Piece>,
	tools: Tools,
	options: RetryOptions = {},
): Tools {
	checkOptions('`durableTools`', options, ['retry', 'timeoutMs']);
	const entries = Object.entries(tools).map(([name, tool]) => {
		if (tool.needsApproval)
			throw new TypeError(
				`The tool '${name}' has \`needsApproval\`, which asks nobody in a saga. Remove it, and pass \`approval\` in \`toolApproval\`.`,
			);
		const { execute } = tool;
		if (execute === undefined) return [name, tool];
		const durable = (input: unknown, given: Parameters<typeof execute>[1]): Promise<unknown> =>
			journaledStep(s, { ...options, name: `tool ${name}` }, (step) => {
				const ofStep = { ...given, abortSignal: step.signal, [stepKey]: step };
				return finalOutput(Reflect.apply(execute, tool, [input, ofStep]));
			}).catch(rethrowWithData);
		return [name, { ...tool, execute: durable }];
	});
	return Object.fromEntries(entries);
}

/**
 * Returns the step of a tool call, with its `idempotencyKey` for external systems, and with `write`.
 *
 * @param options The second argument of `execute`.
 * @throws {TypeError} The tool did not come from `durableTools`. The attempt of the saga fails too.
 */
export function stepOf<Piece = never>(options: {
	readonly toolCallId: string;
}): StreamingStep<Piece> {
	const step: StreamingStep<Piece> | undefined = Reflect.get(options, stepKey);
	if (step !== undefined) return step;
	const message = 'This tool call is no step. Pass the tool to `durableTools`.';
	throw misuse(currentContext(), new TypeError(message));
}

/** The SDK gives the model the `toString` of an error. The message stays without the data, because messages are logged. */
function rethrowWithData(error: unknown): never {
	if (!isDeclaredError(error) || error.data === undefined) throw error;
	const { operation, code, data, message } = error;
	const value = (): string => `${message} ${JSON.stringify(data)}`;
	throw Object.defineProperty(new DeclaredError(operation, code, data), 'toString', { value });
}

/** A tool may yield preliminary outputs. The last one counts. */
async function finalOutput(result: unknown): Promise<unknown> {
	if (!(Symbol.asyncIterator in Object(result))) return result;
	let last: unknown;
	for await (const output of result as AsyncIterable<unknown>) last = output;
	return last;
}

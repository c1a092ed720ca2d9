import { wrapLanguageModel } from 'ai';
import type { SagaStep, StreamingStep } from 'flotilla';
import {
	checkOptions,
	finalError,
	journaledStep,
	type RetryOptions,
	type Steps,
} from './journaled-step.ts';

type Model = ReturnType<typeof wrapLanguageModel>;
type Params = Parameters<Model['doStream']>[0];

/** A part of a provider's stream, such as `{ type: 'text-delta', id, delta }`. */
export type ModelPart =
	Awaited<ReturnType<Model['doStream']>>['stream'] extends ReadableStream<infer Part>
		? Part
		: never;

/** The options of `durableModel`. By default a request has 20 attempts, because each may cost money. */
export interface DurableModelOptions<Piece> extends RetryOptions {
	/** The name of its steps, which the journal numbers. Default: `model`. */
	readonly name?: string;
	/** Turns each part of a streamed response into a piece of the saga's stream, or returns `undefined`. Default: no pieces. */
	readonly pieces?: (part: ModelPart) => Piece | undefined;
}

/** For the option `pieces`, with `pieces: z.string()` in the contract: streams the text of the response. */
export function textDeltas(part: ModelPart): string | undefined {
	return part.type === 'text-delta' && part.delta !== '' ? part.delta : undefined;
}

/**
 * Returns a model whose requests are steps of a saga, so that a replay repeats none that has finished. Use it between steps.
 *
 * The saga retries a failed request, and the SDK never sees the failure. If the provider rejects the request itself, as with
 * the status 400 or 401, the saga waits for an operator at once. The SDK gets a streamed response only when it is complete, and
 * gets no headers and no raw bodies.
 *
 * @example
 * const { text } = await generateText({ model: durableModel(s, openai('gpt-5')), prompt });
 */
export function durableModel<Piece = never>(
	s: Steps<Piece>,
	model: Parameters<typeof wrapLanguageModel>[0]['model'],
	options: DurableModelOptions<NoInfer<Piece>> = {},
): Model {
	checkOptions('`durableModel`', options, ['name', 'pieces', 'retry', 'timeoutMs']);
	if (typeof model !== 'object')
		throw new TypeError("`durableModel` needs a provider's model, such as `gateway('…')`.");
	const { pieces, name = 'model', retry, ...others } = options;
	const stepOptions = { ...others, name, retry: { maxAttempts: 20, ...retry } };
	const request = <T>(send: (step: StreamingStep<Piece>) => Promise<T>): Promise<T> =>
		journaledStep(s, stepOptions, (step) => send(step).catch(rethrowClassified));
	return wrapLanguageModel({
		model,
		middleware: {
			wrapGenerate: ({ model, params }) =>
				request(async (step) => {
					const whole = await model.doGenerate(inStep(params, step));
					checkFinished(whole);
					// The request holds the whole conversation, which every step would store again.
					const {
						request: _,
						response: { body: __, headers: ___, ...response } = {},
						...kept
					} = whole;
					return { ...kept, response };
				}),
			wrapStream: async ({ model, params }) => {
				const parts = await request(async (step) => {
					const { stream } = await model.doStream(inStep(params, step));
					return collect(stream, (part) => {
						const piece = pieces?.(part);
						if (piece !== undefined) step.write(piece);
					});
				});
				return { stream: streamOf(parts) };
			},
		},
	});
}

/** A provider that honours the key does not charge for a request whose response a crash has lost. */
function inStep(params: Params, { signal, idempotencyKey }: SagaStep): Params {
	const headers = { 'idempotency-key': idempotencyKey, ...params.headers };
	return { ...params, headers, abortSignal: signal };
}

/** Reads a whole response, and joins its deltas so that it fits into the journal. */
async function collect(
	stream: ReadableStream<ModelPart>,
	onPart: (part: ModelPart) => void,
): Promise<readonly ModelPart[]> {
	const parts: ModelPart[] = [];
	/** The first half of a character, by the id of its block. */
	const halves = new Map<string, string>();
	for await (const part of stream) {
		if (part.type === 'error') throw part.error;
		if (part.type === 'raw' || part.type === 'ping') continue;
		onPart('delta' in part ? { ...part, delta: wholeCharacters(part, halves) } : part);
		const last = parts.at(-1);
		const continues =
			'delta' in part &&
			last?.type === part.type &&
			last.id === part.id &&
			part.providerMetadata === undefined;
		if (continues) parts[parts.length - 1] = { ...last, delta: last.delta + part.delta };
		else parts.push(part);
	}
	checkFinished(parts.findLast((part) => part.type === 'finish'));
	return parts;
}

/** Makes a delta valid for a piece, which can hold neither half of a character nor U+0000. */
function wholeCharacters(
	{ id, delta }: { readonly id: string; readonly delta: string },
	halves: Map<string, string>,
): string {
	const text = (halves.get(id) ?? '') + delta;
	const end = /[\ud800-\udbff]$/.test(text) ? text.length - 1 : text.length;
	halves.set(id, text.slice(end));
	return text.slice(0, end).toWellFormed().replaceAll('\0', '\ufffd');
}

/** The journal must not keep a truncated response as a finished one. */
function checkFinished(end: { readonly finishReason: { unified: string } } | undefined): void {
	if (end === undefined || end.finishReason.unified === 'error')
		throw new Error('The response of the model ended before it was complete.');
}

function rethrowClassified(error: unknown): never {
	// The errors of providers and those of Vercel's gateway have this member.
	const status = Number(Reflect.get(Object(error), 'statusCode'));
	const isRejected = status >= 400 && status < 500 && ![408, 409, 429, 499].includes(status);
	if (!isRejected) throw error;
	throw finalError(
		'FLOTILLA_EXTERNAL_FAILED',
		`The model rejected the request with ${status}`,
		error,
	);
}

function streamOf(parts: readonly ModelPart[]): ReadableStream<ModelPart> {
	return new ReadableStream({
		start(controller) {
			for (const part of parts) controller.enqueue(part);
			controller.close();
		},
	});
}

import { type OutputInterface, wrapLanguageModel } from 'ai';
import type { SagaStep, StreamingStep } from 'flotilla';
import type { Bucket } from 'flotilla/bucket';
import { mapSagaError } from 'flotilla/internal';
import { isApprovalChecked, uncheckedApprovals } from './approval-check.ts';
import { withFiles } from './file-part.ts';
import {
	checkOptions,
	finalError,
	journaledStep,
	type RetryOptions,
	type Steps,
} from './journaled-step.ts';
import type { Generated, Model, Params } from './provider-types.ts';
import {
	checkOutputOption,
	checkUsable,
	finalIfNoOutput,
	isConstrained,
	type Reply,
} from './usable-response.ts';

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
	/** The `output` of the SDK's call, which a structured output requires here too. A response that does not match is requested again. */
	readonly output?: OutputInterface;
	/** The service's `bucket`, from which each request reads the files of `filePart`. */
	readonly bucket?: Pick<Bucket, 'open'>;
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
	checkOptions('`durableModel`', options, [
		'name',
		'pieces',
		'output',
		'bucket',
		'retry',
		'timeoutMs',
	]);
	if (typeof model !== 'object')
		throw new TypeError("`durableModel` needs a provider's model, such as `gateway('…')`.");
	const { pieces, output, bucket, name = 'model', retry, ...others } = options;
	const stepOptions = { ...others, name, retry: { maxAttempts: 20, ...retry } };
	const request = async <T extends Generated | readonly ModelPart[]>(
		params: Params,
		send: (params: Params, step: StreamingStep<Piece>) => Promise<T>,
	): Promise<T> => {
		const mayHideApproval = (params.tools ?? []).length > 0 && !isApprovalChecked();
		const response = await journaledStep(s, stepOptions, async (step) => {
			if (mayHideApproval) throw uncheckedApprovals();
			await checkOutputOption(params, output);
			const prompt = await withFiles(params.prompt, bucket);
			const sent = await send(inStep({ ...params, prompt }, step), step).catch(rethrowClassified);
			await checkUsable(replyOf(sent), params, output);
			return sent;
		});
		if (replyOf(response).toolCalls.length > 0) mapSagaError(s, finalIfNoOutput);
		return response;
	};
	return wrapLanguageModel({
		model,
		middleware: {
			wrapGenerate: ({ model, params }) =>
				request(params, async (ofStep) => {
					const whole = await model.doGenerate(ofStep);
					// The request holds the whole conversation, which every step would store again.
					const {
						request: _,
						response: { body: __, headers: ___, ...response } = {},
						...kept
					} = whole;
					return { ...kept, response };
				}),
			wrapStream: async ({ model, params }) => {
				const parts = await request(params, async (ofStep, step) => {
					const { stream } = await model.doStream(ofStep);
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

/**
 * A provider that honours the key does not charge for a request whose response a crash has lost. It would also repeat an
 * unusable response for ever, so a request that may get one has no key.
 */
function inStep(params: Params, { signal, idempotencyKey }: SagaStep): Params {
	const key = isConstrained(params) ? {} : { 'idempotency-key': idempotencyKey };
	const headers = { ...key, ...params.headers };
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

/** Throws for a truncated response, which the journal must not keep as a finished one. */
function replyOf(response: Generated | readonly ModelPart[]): Reply {
	const isWhole = 'content' in response;
	const parts: readonly (ModelPart | Generated['content'][number])[] = isWhole
		? response.content
		: response;
	const end = isWhole ? response : response.findLast((part) => part.type === 'finish');
	if (end === undefined || end.finishReason.unified === 'error')
		throw new Error('The response of the model ended before it was complete.');
	const texts = parts.map((part) => {
		if (part.type === 'text') return part.text;
		return part.type === 'text-delta' ? part.delta : '';
	});
	return {
		text: (isWhole ? response.structuredOutputText : undefined) ?? texts.join(''),
		toolCalls: parts.filter((part) => part.type === 'tool-call'),
		finishReason: end.finishReason.unified,
	};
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

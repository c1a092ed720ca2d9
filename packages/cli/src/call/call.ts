import { duration, exitCodes, Interruption, printRows, UsageError } from '@flotilla/server/cli';
import { parseForeignJson, roundingProblem, serverEvents } from 'flotilla/internal/commands';
import { boundedBytes, boundedText } from './bounded-text.ts';
import { type DescribedOperation, findOperation, operationsOf } from './openapi-operations.ts';
import { type CallRequest, requestOf } from './request.ts';
import { jsonText, type Problem, problemText } from './result-view.ts';
import { type CallTarget, findTarget, type TargetArguments } from './target.ts';

/** The arguments of `flotilla call`. */
export interface CallArguments extends TargetArguments {
	readonly organization?: string;
	readonly idempotencyKey?: string;
	/** Milliseconds. */
	readonly timeout?: number;
	readonly json?: boolean;
}

/** The default timeout of a call. Streaming results have none. */
const TIMEOUT_MS = 30_000;

/** Characters shown of a response that should have been JSON. */
const TEXT_SHOWN = 500;

/** @returns The exit code. */
export async function call(
	id: string,
	json: string | undefined,
	typed: CallArguments,
): Promise<number> {
	const target = findTarget(typed, { directory: process.cwd(), environment: process.env });
	const input = await readInput(json);
	using interruption = new Interruption();
	const { timeout: timeoutMs = TIMEOUT_MS } = typed;
	const clock = new AbortController();
	using timer = setTimeout(() => clock.abort(), timeoutMs);
	const signal = AbortSignal.any([interruption.signal, clock.signal]);
	let operation: DescribedOperation | undefined;
	let isStreaming = false;
	try {
		operation = await describedOperation(id, target, signal);
		const request = requestOf(operation, input, {
			...target,
			idempotencyKey: typed.idempotencyKey,
			organization: typed.organization,
		});
		const response = await send(request, signal);
		isStreaming = isStream(response);
		if (typed.timeout === undefined && isStreaming) clearTimeout(timer);
		return await show(response, typed.json ?? false);
	} catch (error) {
		if (error instanceof UsageError) throw error;
		if (interruption.exitCode !== undefined) {
			if (mayHaveTakenEffect(operation)) console.error(`Stopped. ${UNKNOWN}`);
			return interruption.exitCode;
		}
		if (isStreaming && clock.signal.aborted) return exitCodes.ok;
		const waited = clock.signal.aborted ? duration(timeoutMs) : undefined;
		throw new UsageError(failureText(error, target, operation, waited));
	}
}

const UNKNOWN =
	'Whether it took effect is not known: try again under the same idempotency key, if it had one.';

export async function readInput(
	json: string | undefined,
): Promise<Readonly<Record<string, unknown>>> {
	if (json === undefined) return {};
	const text = json === '-' ? await standardInput() : json;
	let input: unknown;
	try {
		input = parseForeignJson(text, (numeral) => {
			throw new UsageError(`${roundingProblem(numeral)}.`);
		});
	} catch (error) {
		if (!(error instanceof SyntaxError)) throw error;
		throw new UsageError(`The input is not valid JSON: ${(error as Error).message}.`);
	}
	if (typeof input === 'object' && input !== null && !Array.isArray(input)) {
		return input as Readonly<Record<string, unknown>>;
	}
	throw new UsageError('The input must be a JSON object, such as {"id":"7"}.');
}

async function standardInput(): Promise<string> {
	const name = 'Standard input';
	const { decodeText } = await import('flotilla/internal');
	return decodeText(await boundedBytes(process.stdin, name), name);
}

export async function describedOperation(
	id: string,
	{ url }: CallTarget,
	signal: AbortSignal,
): Promise<DescribedOperation> {
	const place = `${url}/openapi.json`;
	const response = await fetch(place, { redirect: 'manual', signal });
	const text = await boundedText(response.body, place);
	const operations = operationsOf(parsed(text), place);
	return findOperation(id, operations);
}

function send({ url, ...request }: CallRequest, signal: AbortSignal): Promise<Response> {
	return fetch(url, { ...request, redirect: 'manual', signal });
}

function isStream(response: Response): boolean {
	return response.ok && typeOf(response) === 'text/event-stream';
}

function typeOf({ headers }: Response): string {
	return (headers.get('content-type') ?? '').split(';', 1)[0]?.trim().toLowerCase() ?? '';
}

/** @returns The exit code. */
async function show(response: Response, json: boolean): Promise<number> {
	if (isStream(response)) return showItems(response, json);
	const text = await boundedText(response.body, 'The response');
	if (response.ok) {
		if (text !== '') printValue(parsed(text) ?? text, json, 2);
		return exitCodes.ok;
	}
	const problem = (parsed(text) ?? {
		title: `HTTP ${response.status}`,
		status: response.status,
		detail: text.slice(0, TEXT_SHOWN),
	}) as Problem;
	return showProblem(problem, json);
}

/** Prints a line for each item until the stream ends. @returns The exit code. */
async function showItems(response: Response, json: boolean): Promise<number> {
	if (response.body === null) return exitCodes.ok;
	for await (const { name, data } of serverEvents(response.body)) {
		const value = parsed(data);
		if (name === 'problem') return showProblem((value ?? {}) as Problem, json);
		printValue(value ?? data, json, 0);
	}
	return exitCodes.ok;
}

function showProblem(problem: Problem, json: boolean): number {
	if (json) printValue(problem, json, 0);
	else console.error(problemText(problem));
	return exitCodes.found;
}

function printValue(value: unknown, json: boolean, indent: number): void {
	printRows([value], json, () => jsonText(value, indent));
}

/** `undefined` if the text is not JSON. */
function parsed(text: string): unknown {
	try {
		return parseForeignJson(text, (numeral) => numeral);
	} catch {
		return undefined;
	}
}

/** Whether the request may have arrived and changed something. */
function mayHaveTakenEffect(operation: DescribedOperation | undefined): boolean {
	return operation?.kind === 'command';
}

function failureText(
	error: unknown,
	{ url, advice }: CallTarget,
	operation: DescribedOperation | undefined,
	/** The timeout in words, if it has passed. */
	waited: string | undefined,
): string {
	const cause = (error as Error).cause as NodeJS.ErrnoException | undefined;
	const reason = cause?.code ?? cause?.message ?? (error as Error).message;
	if (operation === undefined) {
		const what = waited ? `no response within ${waited}` : reason;
		return `Nothing responds at ${url} (${what}). ${advice}`;
	}
	const what = waited
		? `${operation.id} has not responded within ${waited}.`
		: `The connection to ${url} broke: ${reason}.`;
	return mayHaveTakenEffect(operation) ? `${what} ${UNKNOWN}` : what;
}

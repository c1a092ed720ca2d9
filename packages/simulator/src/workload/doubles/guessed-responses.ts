import { withCauses } from 'flotilla/internal';
import { type Chance, hashOf } from '../../kernel/chance.ts';
import { linesOf } from '../../recording/call-site.ts';
import { type Action, type HandlerRun, isWritingRequest } from '../../recording/records.ts';
import type { Sources } from '../../recording/sources.ts';
import { type Guess, type Issue, valueFor } from './guessed-values.ts';

export interface GuessedResponse extends Guess {
	readonly status: number;
	/** Whether the code compares the status only with numbers that the guess has taken into account. */
	readonly isStatusExpected: boolean;
	/** The fields that the schemas of the app have asked for. */
	readonly body: unknown;
}

export interface GuessedResponsesParts {
	readonly chance: Chance;
	readonly sources: Sources;
	/** The number of the call that has led to a run. It stays when shrinking removes other calls. */
	readonly callBehind: (run: HandlerRun) => number | undefined;
}

/** The lessons of a handler's errors about one method and path. */
interface Endpoint {
	/** By their paths, each after that of its parent. */
	readonly issues: Map<string, Issue>;
	/** The issues that were resolved so far, so that a schema that nothing satisfies ends the learning. */
	readonly seen: Set<string>;
	mayDecline: boolean;
}

/** The share of the calls whose requests to an endpoint are declined. */
const DECLINED_SHARE = 0.2;
/** Code looks at a response within this many lines of its request. */
const CODE_LINES = 16;
/** Not those that ask for a retry or for credentials. */
const REJECTION = /(?:\bstatus\s*[!=]==?|\bcase)\s*(?!401|408|429)(4\d\d)\b/g;
const SUCCESS = /\bstatus\s*[!=]==?\s*(20[0-2])\b/;
const COMPARISON = /\bstatus\s*(?:[!=]==?|[<>]=?)\s*\d/;
const OTHER_COMPARISON = /\bstatus\s*[!=]==?(?!=|\s*(?:20[0-2]|[45]\d\d)\b)/;

/**
 * Makes up the responses of a server without a double, from the code that reads them and from the errors of its schemas. An
 * empty object would end most flows at their first request, and a server that never declines leaves compensations untested.
 */
export class GuessedResponses {
	readonly #parts: GuessedResponsesParts;
	readonly #endpoints = new Map<string, Endpoint>();
	readonly #responses = new WeakMap<Action, GuessedResponse>();

	constructor(parts: GuessedResponsesParts) {
		this.#parts = parts;
	}

	/** Returns the same for each call with one request. */
	responseTo(request: Action): GuessedResponse {
		return this.#responses.getOrInsertComputed(request, () => this.#guess(request));
	}

	/** Takes the error of the handler that has sent a request. Returns whether its next attempt gets another response. */
	learn(request: Action, error: unknown): boolean {
		const response = this.#responses.get(request);
		if (response === undefined) return false;
		const endpoint = this.#endpointOf(request);
		const issues = issuesOf(error).filter((issue) => valueFor(issue, response) !== undefined);
		if (response.status < 400 && issues.length > 0) {
			for (const issue of issues.filter((one) => !endpoint.seen.has(JSON.stringify(one)))) {
				endpoint.seen.add(JSON.stringify(issue));
				endpoint.issues.set(issue.path.join(), issue);
			}
			// Concurrent requests fail for the same issues.
			const body = bodyOf(endpoint, response);
			if (JSON.stringify(body) !== JSON.stringify(response.body)) return true;
		}
		if (response.declines) endpoint.mayDecline = false;
		return response.declines;
	}

	#guess(request: Action): GuessedResponse {
		const { target, options: idempotencyKey, order, site } = request;
		const endpoint = this.#endpointOf(request);
		const code = linesOf(site)
			.map((line) => this.#parts.sources.textFrom(line, CODE_LINES))
			.join('\n');
		const token = hashOf(`${target} ${idempotencyKey ?? order}`) % 1e9;
		const draw = endpoint.mayDecline ? this.#drawFor(request) / DECLINED_SHARE : 1;
		const guess = { token, declines: draw < 1, code };
		const rejections = rejectionsIn(code, target);
		// Past the end of the list, it declines only in its body.
		const rejection = guess.declines
			? rejections[Math.floor(draw * (rejections.length + 0.5))]
			: undefined;
		const status = rejection ?? Number(SUCCESS.exec(code)?.[1] ?? 200);
		const isStatusExpected = COMPARISON.test(code) && !OTHER_COMPARISON.test(code);
		return { ...guess, status, isStatusExpected, body: bodyOf(endpoint, guess) };
	}

	/** From 0 to 1, and the same for all attempts of a call. */
	#drawFor({ run, target }: Action): number {
		const { chance, callBehind } = this.#parts;
		const call = callBehind(run);
		return call === undefined
			? 1
			: chance.draw(hashOf(`${run.name} ${new URL(urlOf(target)).origin}`), call);
	}

	#endpointOf({ run, target }: Action): Endpoint {
		// A segment with a digit is probably an id.
		const path = new URL(urlOf(target)).pathname.replaceAll(/[^/]*\d[^/]*/g, '*');
		const key = `${run.name} ${target.split('/', 3).join()} ${path}`;
		return this.#endpoints.getOrInsertComputed(key, () => ({
			issues: new Map(),
			seen: new Set<string>(),
			mayDecline: true,
		}));
	}
}

function urlOf(target: string): string {
	return target.slice(target.indexOf(' ') + 1);
}

/** The statuses that code expects. Code that only asks for `ok` gets a typical one. */
function rejectionsIn(code: string, target: string): readonly number[] {
	const named = [...code.matchAll(REJECTION)].map(([, status]) => Number(status));
	return named.length === 0 && isWritingRequest(target) && /\.ok\b/.test(code) ? [422] : named;
}

function issuesOf(error: unknown): readonly Issue[] {
	const issues = withCauses(error).flatMap(
		(cause) => (cause as { issues?: unknown } | null)?.issues ?? [],
	);
	return (issues as readonly Partial<Issue>[])
		.filter(
			(issue): issue is Issue =>
				Array.isArray(issue?.path) && issue.path.every((key) => typeof key !== 'object'),
		)
		.map(({ path, expected, format, values }) => ({ path, expected, format, values }));
}

function bodyOf({ issues }: Endpoint, guess: Guess): unknown {
	const root = { body: {} };
	for (const issue of issues.values()) {
		const keys = ['body', ...issue.path];
		const parent = keys.slice(0, -1).reduce(memberOf, root);
		Reflect.set(parent, keys.at(-1) as string, valueFor(issue, guess));
	}
	return root.body;
}

function memberOf(parent: object, key: string | number): object {
	if (!(Reflect.get(parent, key) instanceof Object)) Reflect.set(parent, key, {});
	return Reflect.get(parent, key);
}

import { type Contract, isFlotillaError } from 'flotilla';
import type { RandomSource } from 'flotilla/engine';
import type { Operation } from 'flotilla/internal';
import { addApiDouble } from '../../machine/api-doubles.ts';
import { doubleExample, originOf, resourceOf, type WebDoubles } from '../../machine/web-doubles.ts';
import { type CallSite, captureCallSite, linesOf } from '../../recording/call-site.ts';
import type { Recording } from '../../recording/recording.ts';
import {
	type Action,
	type HandlerRun,
	hasResponded,
	hasSucceeded,
	isWritingRequest,
	outermostOf,
	type RecordedStatement,
	responseOf,
	writesOf,
} from '../../recording/records.ts';
import { scalarsIn } from '../../recording/values.ts';
import { Choices } from '../choices.ts';
import { Inputs } from '../inputs/inputs.ts';
import { FRESH } from '../inputs/memory.ts';
import type { GuessedResponses } from './guessed-responses.ts';
import { withGuessedFields } from './guessed-values.ts';

/** The members of a response that a guess may have wrong. For `json()` and the like, there is `bodyUsed`. */
const CONTENT = ['headers', 'body', 'clone'] as const;
const STATUS = ['status', 'statusText'] as const;

/** The call of a log begins and ends within this many lines of its argument. */
const MESSAGE_LINES = 8;
const LOG = String.raw`\b(?:log|logger|console)\.(?:trace|debug|info|log|warn|error)`;
const MESSAGE = new RegExp(String.raw`(?:${LOG}|\bnew Error)\((?:[^()]|\([^()]*\))*\)`, 'g');

/** Takes the response to the double, which knows nothing of the handler that has sent the request. */
const GUESS_HEADER = 'flotilla-guess';

/** Stands in for the external servers that have no double. */
export class GuessedDoubles {
	/** The addresses of the handlers that have failed after such a response, and of the unfinished ones of their traces. */
	readonly untested: Set<string> = new Set();
	readonly #doubles: WebDoubles;
	readonly #recording: Recording;
	readonly #responses: GuessedResponses;
	readonly #origins: string[] = [];
	/** The requests of whose responses the app has read one of `CONTENT`. */
	readonly #inspected = new WeakSet<Action>();
	/** The same for a status that the code names. It may mislead the handlers that wait for the request, but any server could have sent it. */
	readonly #branched = new WeakSet<Action>();
	/** The JSON of guessed responses, with the fields that the app has asked for. */
	readonly #bodies: object[] = [];

	constructor(doubles: WebDoubles, recording: Recording, responses: GuessedResponses) {
		this.#responses = responses;
		this.#doubles = doubles;
		this.#recording = recording;
	}

	/** Called before each request. @param action Absent outside of a handler. */
	serve({ url, headers }: Request, action: Action | undefined): void {
		const { origin } = new URL(url);
		// Nothing describes the results of a resource, so its missing double fails the run.
		if (origin === 'null' || resourceOf(origin) !== undefined) return;
		if (!this.#doubles.has(origin)) {
			this.#origins.push(origin);
			this.#doubles.add(origin, respond);
		}
		if (action === undefined || this.#doubles.handlerOf(origin) !== respond) return;
		action.isGuessed = true;
		const { status, body } = this.#responses.responseTo(action);
		headers.set(GUESS_HEADER, encodeURIComponent(JSON.stringify({ status, body })));
	}

	/** Returns whether a handler has failed for a guess that its next attempt will not get again. */
	learn(failed: HandlerRun | undefined, error: unknown): boolean {
		const request = failed?.actions.findLast(
			(one) => one.kind === 'fetch' && this.#mayMislead(one, failed),
		);
		return request !== undefined && this.#responses.learn(request, error);
	}

	/** Notes whether the app relies on more than the success of a request. */
	watch(request: Action, response: Response): void {
		if (this.originOf(request) === undefined) return;
		// For such a request, even `ok` is content: it says whether something exists.
		if (!isWritingRequest(request.target)) this.#inspected.add(request);
		const guess = request.isGuessed ? this.#responses.responseTo(request) : undefined;
		if (guess !== undefined) {
			const json = async () => {
				const body = (await Response.prototype.json.call(response)) as object;
				this.#bodies.push(body);
				return withGuessedFields(body, guess);
			};
			Object.defineProperty(response, 'json', { configurable: true, value: json });
			// Such a response is not the usual one, even if the app asks only for `ok`.
			if (guess.status >= 400) this.#branched.add(request);
		}
		watchMembers(response, CONTENT, () => this.#inspected.add(request));
		const ofStatus = guess?.isStatusExpected ? this.#branched : this.#inspected;
		watchMembers(response, STATUS, () => {
			if (!this.#onlyReportsStatus(captureCallSite())) ofStatus.add(request);
		});
	}

	/** Whether the line that reads a status only puts it into a message. */
	#onlyReportsStatus(site: CallSite): boolean {
		const [read] = linesOf(site);
		if (read === undefined) return false;
		const first = Math.max(1, read.line - MESSAGE_LINES);
		const lines = this.#recording.sources.linesFrom({ ...read, line: first }, 2 * MESSAGE_LINES);
		const hasStatus = (all: readonly string[]): boolean =>
			/status/.test(all[read.line - first] ?? '');
		return hasStatus(lines) && !hasStatus(withoutMessages(lines.join('\n')).split('\n'));
	}

	/** An external API gets the smallest outputs that its schemas allow. */
	serveApi(contract: Contract, random: RandomSource): void {
		const origin = originOf(contract);
		if (this.#doubles.has(origin)) return;
		this.#origins.push(origin);
		const values = new Inputs(new Choices(random), 0);
		const handlers = [...contract.operations].map(([name, operation]) => [
			name,
			guessing(operation, values),
		]);
		addApiDouble(this.#doubles, contract, Object.fromEntries(handlers));
	}

	/** Returns a warning instead of a crash, if the trace of the failed handler has used a guessed response, or has read one that was stored. */
	explains(
		failed: HandlerRun | undefined,
		error: unknown,
	): { readonly name: string; readonly remedy: string } | undefined {
		const trace = this.#recording.runs.filter(({ traceId }) => traceId === failed?.traceId);
		const writers = isFlotillaError(error, 'FLOTILLA_ROW_INVALID') ? this.#writersFor(failed) : [];
		const traceIds = new Set([...trace, ...writers].map(({ traceId }) => traceId));
		const requests = this.#recording.runs
			.filter(({ traceId }) => traceIds.has(traceId))
			.flatMap(({ actions }) => actions.filter(({ kind }) => kind === 'fetch'));
		const used = requests.filter((one) => this.#mayMislead(one, failed));
		const origin = used.map((one) => this.originOf(one)).find((one) => one !== undefined);
		if (origin === undefined) return undefined;
		for (const run of trace) {
			// A saga whose code has ended may be compensating.
			const isUnfinished = run.isSaga ? !hasSucceeded(run) : !hasResponded(run);
			if (run === failed || isUnfinished) this.untested.add(run.address);
		}
		return {
			name: `${origin} needs a double`,
			remedy: `It depends on a guessed response from ${origin}, so its work is not tested. Before the workload, write: ${doubleExample(origin, '{ … }')}`,
		};
	}

	/** The runs that have written a guessed string to a table that a failed one has read. Its schema may have no place for that. */
	#writersFor(failed: HandlerRun | undefined): readonly HandlerRun[] {
		const statements = failed?.transactions.flatMap((one) => one.statements) ?? [];
		const tables = statements.flatMap(({ shape }) => shape.tables);
		const guessed = new Set(scalarsIn(this.#bodies).filter((value) => typeof value === 'string'));
		const storesGuess = ({ shape, statement }: RecordedStatement): boolean =>
			tables.includes(shape.target ?? '') &&
			statement.values.some((value) => guessed.has(value as string));
		return this.#recording.runs.filter(
			({ service, transactions }) =>
				service === failed?.service && transactions.flatMap(writesOf).some(storesGuess),
		);
	}

	#mayMislead(request: Action, failed: HandlerRun | undefined): boolean {
		if (this.#inspected.has(request) || responseOf(request)?.bodyUsed === true) return true;
		const isWaiting = failed && outermostOf(failed).key === outermostOf(request.run).key;
		return isWaiting === true && this.#branched.has(request);
	}

	/** The origin of a request, if its double is a guess. */
	originOf({ target }: Action): string | undefined {
		return this.#origins.find((one) => target.includes(` ${one}/`));
	}
}

function watchMembers(response: Response, names: readonly string[], onRead: () => void): void {
	for (const name of names) {
		Object.defineProperty(response, name, {
			configurable: true,
			get: () => {
				onRead();
				return Reflect.get(Response.prototype, name, response);
			},
		});
	}
}

function respond({ headers }: Request): Response {
	const { status = 200, body = {} } = JSON.parse(
		decodeURIComponent(headers.get(GUESS_HEADER) ?? '{}'),
	);
	return Response.json(body, { status });
}

function guessing(operation: Operation, values: Inputs): () => unknown {
	const material = {
		entities: [],
		anchor: undefined,
		subjects: [],
		aliases: new Map(),
		isUnique: () => false,
		stageOf: () => FRESH,
		wouldFind: () => false,
		isMinimal: true,
	};
	const guess = (): unknown =>
		values.generate({ ...operation, input: operation.output }, material).input;
	if (!operation.streaming) return guess;
	return async function* () {
		yield guess();
	};
}

/** Removes the calls of a log and the messages of plain errors from a piece of code. Its lines stay. */
function withoutMessages(code: string): string {
	return code.replaceAll(MESSAGE, (message) => message.replaceAll(/.+/g, ''));
}

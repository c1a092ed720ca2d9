import type { Contract } from 'flotilla';
import type { RandomSource } from 'flotilla/engine';
import type { Operation } from 'flotilla/gateway';
import { addApiDouble } from '../machine/api-doubles.ts';
import { doubleExample, originOf, type WebDoubles } from '../machine/web-doubles.ts';
import type { Recording } from '../recording/recording.ts';
import {
	type Action,
	type HandlerRun,
	hasResponded,
	hasSucceeded,
	isWritingRequest,
	responseOf,
} from '../recording/records.ts';
import { Choices } from './choices.ts';
import { Inputs } from './inputs.ts';
import { FRESH } from './memory.ts';

/** The members of a response that a guess may have wrong. For `json()` and the like, there is `bodyUsed`. */
const CONTENT = ['status', 'statusText', 'headers', 'body', 'clone'] as const;

/** Responds with an empty object for external servers that have no double. That suffices for mail and webhooks. */
export class GuessedDoubles {
	/** The addresses of the handlers that have failed after such a response, and of the unfinished ones of their traces. */
	readonly untested: Set<string> = new Set();
	readonly #doubles: WebDoubles;
	readonly #recording: Recording;
	readonly #origins: string[] = [];
	/** The requests of whose responses the app has read one of `CONTENT`. */
	readonly #inspected = new WeakSet<Action>();

	constructor(doubles: WebDoubles, recording: Recording) {
		this.#doubles = doubles;
		this.#recording = recording;
	}

	/** Called before each request. */
	serve({ url }: Request): void {
		const { origin } = new URL(url);
		if (origin === 'null' || this.#doubles.has(origin)) return;
		this.#origins.push(origin);
		this.#doubles.add(origin, () => Response.json({}));
	}

	/** Notes whether the app relies on more than the success of a request. */
	watch(request: Action, response: Response): void {
		if (this.#originOf(request) === undefined) return;
		// For such a request, even `ok` is content: it says whether something exists.
		if (!isWritingRequest(request.target)) this.#inspected.add(request);
		for (const name of CONTENT) {
			Object.defineProperty(response, name, {
				configurable: true,
				get: () => {
					this.#inspected.add(request);
					return Reflect.get(Response.prototype, name, response);
				},
			});
		}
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

	/** Returns a warning instead of a crash, if the trace of the failed handler has used a guessed response. */
	explains(
		failed: HandlerRun | undefined,
	): { readonly name: string; readonly remedy: string } | undefined {
		const trace = this.#recording.runs.filter(({ traceId }) => traceId === failed?.traceId);
		const requests = trace.flatMap(({ actions }) => actions.filter(({ kind }) => kind === 'fetch'));
		const used = requests.filter((one) => this.#inspected.has(one) || responseOf(one)?.bodyUsed);
		const origin = used.map((one) => this.#originOf(one)).find((one) => one !== undefined);
		if (origin === undefined) return undefined;
		for (const run of trace) {
			// A saga whose code has ended may be compensating.
			const isUnfinished = run.isSaga ? !hasSucceeded(run) : !hasResponded(run);
			if (run === failed || isUnfinished) this.untested.add(run.address);
		}
		return {
			name: `${origin} needs a double`,
			remedy: `It got a guessed response from ${origin}, so its work is not tested. Before the workload, write: ${doubleExample(origin, '{ … }')}`,
		};
	}

	/** The origin of a request, if its double is a guess. */
	#originOf({ target }: Action): string | undefined {
		return this.#origins.find((one) => target.includes(` ${one}/`));
	}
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

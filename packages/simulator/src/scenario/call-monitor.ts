import type { App, Client, Contract, Principal, Result } from 'flotilla';
import type { Operation } from 'flotilla/internal';
import { identityOf } from 'flotilla/internal';
import { isPromise } from '../kernel/assertions.ts';
import { Latest, mapped } from '../kernel/collections.ts';
import { type CallSite, captureCallSite } from '../recording/call-site.ts';
import { withHandlers } from '../recording/with-handlers.ts';

type Handler = (input: unknown, call: HandledCall) => unknown;
type Call = (input: unknown, options?: unknown) => unknown;
type Calls = Readonly<Record<string, Call>>;

/** The relevant parts of a handler's call. */
interface HandledCall {
	/** The input as given by the caller. */
	readonly input: unknown;
	readonly principal: Principal | undefined;
	/** The calling service; `undefined` for a client of the scenario. */
	readonly peer: string | undefined;
	readonly remainingMs: number;
}

/** A call of a client with its result. */
export interface Exchange {
	readonly operation: Operation;
	readonly principal: Principal | undefined;
	readonly input: unknown;
	readonly output: unknown;
}

const EXCHANGES_KEPT = 100;

/** An input of an operation from one caller, and the responses of handlers to it. */
interface Question {
	/** As JSON. */
	readonly results: Set<string>;
	/** How often a client has sent it. */
	asked: number;
	/** How often a handler has started it. */
	handled: number;
	/** How many of these have no response: their process may have died after the commit. */
	unresolved: number;
}

/**
 * Monitors calls on both ends. It knows the responses of each handler, so it detects a client that
 * gets the response to another call or another caller.
 */
export class CallMonitor {
	/** Whether commands have responded before the run, as in a snapshot. */
	hasEarlierResponses = false;
	readonly #wrong: (message: string) => void;
	readonly #questions = new Map<string, Question>();
	readonly #runs = new Map<string, number>();
	/** The major versions in which each service has had handlers. */
	readonly #versions = new Map<string, Set<number>>();
	readonly #exchanges = new Latest<Exchange>(EXCHANGES_KEPT);
	/** By the error of the call. */
	readonly #lastInputs = new Map<string, unknown>();
	readonly #sites = new WeakMap<object, CallSite>();

	/**
	 * @param wrong Called with a description when a client gets a response that no handler gave to
	 * its call.
	 */
	constructor({ services }: App, wrong: (message: string) => void) {
		this.#wrong = wrong;
		for (const { contract } of services) {
			for (const { address } of contract.operations.values()) this.#runs.set(address, 0);
		}
	}

	/** How often a handler of each operation ran, by address: `orders@1/place`. */
	get runs(): Readonly<Record<string, number>> {
		return Object.fromEntries(this.#runs);
	}

	/** The last calls of clients that have got a response. */
	get exchanges(): readonly Exchange[] {
		return this.#exchanges.items;
	}

	/** How many more times handlers ran than clients called. */
	get repeats(): number {
		let sum = 0;
		for (const { asked, handled } of this.#questions.values()) sum += Math.max(0, handled - asked);
		return sum;
	}

	/** Where the scenario has made the call that was rejected with an error. The stack of that error is the network's. */
	siteOf(error: unknown): CallSite | undefined {
		return this.#sites.get(error as object);
	}

	/** Wraps an app so that its handlers report their responses. `onRun` is called when one begins. */
	watched(app: App, onRun?: () => void): App {
		for (const { contract } of app.services)
			this.#versions
				.getOrInsertComputed(contract.name, () => new Set<number>())
				.add(contract.version);
		return {
			...app,
			services: app.services.map((service) =>
				withHandlers(service, (operation, handler) =>
					this.#watchedHandler(operation, handler as Handler, onRun),
				),
			),
		};
	}

	/** Wraps a client so that its responses are compared with those of the handlers. */
	checked<C extends Contract>(client: Client<C>, contract: C, principal?: Principal): Client<C> {
		const { try: attempts, ...calls } = client as { readonly try: Calls } & Calls;
		const wrap = (members: Calls, resultIn: (result: unknown) => unknown): Calls =>
			mapped(members, (name, call) => {
				const operation = contract.operations.get(name) as Operation;
				return this.#checkedCall(operation, call, { principal, resultIn });
			});
		const tried = (response: unknown): unknown => {
			const result = response as Result<unknown, unknown>;
			return result.ok ? result.value : undefined;
		};
		return { ...wrap(calls, (result) => result), try: wrap(attempts, tried) } as Client<C>;
	}

	#watchedHandler(operation: Operation, handler: Handler, onRun?: () => void): Handler {
		const { address, kind, streaming } = operation;
		return (input, call) => {
			onRun?.();
			this.#runs.set(address, (this.#runs.get(address) ?? 0) + 1);
			if (call.peer !== undefined) return handler(input, call);
			const question = this.#question(
				address,
				withoutFiles(operation, call.input),
				principalOf(call),
			);
			// Only an attempt of a saga runs a command without a deadline, and it repeats no call.
			if (kind !== 'command' || call.remainingMs !== Infinity) question.handled++;
			question.unresolved++;
			const result = handler(input, call);
			const onResponse = (response: unknown): void =>
				void question.results.add(JSON.stringify(response));
			if (streaming) return each(result as AsyncIterable<unknown>, onResponse);
			const ended = (response: unknown): unknown => {
				question.unresolved--;
				onResponse(response);
				return response;
			};
			return isPromise(result) ? result.then(ended) : ended(result);
		};
	}

	/** The input with which the scenario has last called an operation. */
	lastInputOf(address: string): unknown {
		return this.#lastInputs.get(address);
	}

	/**
	 * @param by.resultIn Extracts the response from the result of the call; `undefined` if there is
	 * none.
	 */
	#checkedCall(
		operation: Operation,
		call: Call,
		by: {
			readonly principal: Principal | undefined;
			readonly resultIn: (result: unknown) => unknown;
		},
	): Call {
		// An older version has no separate handlers: those of the current version serve it.
		if (!this.#runs.has(operation.address)) return call;
		return (input, options) => {
			const question = this.#question(
				operation.address,
				withoutFiles(operation, input),
				by.principal,
			);
			question.asked++;
			this.#lastInputs.set(operation.address, input);
			const site = captureCallSite();
			const rejected = (error: unknown): never => {
				if (error instanceof Object) this.#sites.set(error, site);
				throw error;
			};
			const result = call(input, options);
			const compare = (response: unknown): void =>
				this.#compare(operation, question, input, response);
			if (operation.streaming) return each(result as AsyncIterable<unknown>, compare, rejected);
			return (result as Promise<unknown>).then((response) => {
				const value = by.resultIn(response);
				if (value !== undefined) compare(value);
				this.#exchanges.add({ operation, principal: by.principal, input, output: value });
				return response;
			}, rejected);
		};
	}

	#compare(operation: Operation, question: Question, input: unknown, result: unknown): void {
		const { output, address, kind, service } = operation;
		// In the rollout of a major version, a response may be converted from that of the other one.
		if (output === undefined || (this.#versions.get(service)?.size ?? 1) > 1) return;
		// A client gets a stream in the place of the handler's result.
		if (operation.files?.download) return;
		const text = JSON.stringify(result);
		if (question.results.has(text)) return;
		for (const given of question.results) {
			// The caller's schema may drop unknown fields or convert values.
			const seen = output.check(JSON.parse(given));
			if (isPromise(seen) || (seen.issues === undefined && JSON.stringify(seen.value) === text))
				return;
		}
		// A recorded response outlives the process that gave it.
		if (kind === 'command' && (question.unresolved > 0 || this.hasEarlierResponses)) return;
		const asked = input === undefined ? address : `${address} ${JSON.stringify(input)}`;
		this.#wrong(`${asked} returned ${text}, which no handler had returned for it`);
	}

	#question(address: string, input: unknown, principal: Principal | undefined): Question {
		const key = JSON.stringify([address, principal && identityOf(principal), input]);
		const make = (): Question => ({ results: new Set(), asked: 0, handled: 0, unresolved: 0 });
		return this.#questions.getOrInsertComputed(key, make);
	}
}

/** Passes the items on, after `take` has seen them. */
function each<T>(
	items: AsyncIterable<T>,
	take: (item: T) => void,
	rejected?: (error: unknown) => never,
): AsyncIterable<T> {
	return {
		[Symbol.asyncIterator]: () => {
			const iterator = items[Symbol.asyncIterator]();
			return {
				next: async () => {
					try {
						const result = await iterator.next();
						if (result.done !== true) take(result.value);
						return result;
					} catch (error) {
						rejected?.(error);
						throw error;
					}
				},
				return: (value?: unknown) =>
					iterator.return?.(value) ?? Promise.resolve({ done: true as const, value }),
			};
		},
	};
}

/** Where `auth` requires a principal, a call without one throws at the read. Only the handler's own read may fail it. */
function principalOf(call: { readonly principal: Principal | undefined }): Principal | undefined {
	try {
		return call.principal;
	} catch {
		return undefined;
	}
}

/** A caller has the bytes of a file, and a handler only their place. */
function withoutFiles({ files }: Operation, input: unknown): unknown {
	if (!files?.fields.size || typeof input !== 'object' || input === null) return input;
	return Object.fromEntries(Object.entries(input).filter(([name]) => !files.fields.has(name)));
}

import { type App, isDeclaredError, type Service, sql } from 'flotilla';
import type { SqlRow, SqlStatement } from 'flotilla/engine';
import type { Operation } from 'flotilla/internal';
import { lastingAddress, platformStates } from 'flotilla/internal';
import { CRASH_HINT } from '../kernel/assertions.ts';
import type { Members, Method } from '../recording/members.ts';
import { type Handler, withHandlers } from '../recording/with-handlers.ts';
import { declaredSteps } from './declared-steps.ts';

/** A part of an app or of the platform that runs may reach. */
export interface CoverageItem {
	/**
	 * An `operation` counts when it succeeds, an `error` when its handler throws it, and a `timer` when a delayed job or
	 * a sleeping saga has ended without a further timer. A `state` is one of `platformStates`. A `guess` counts the
	 * requests to an external server that has no double.
	 */
	readonly kind: 'operation' | 'error' | 'step' | 'compensation' | 'timer' | 'state' | 'guess';
	/** `orders@1/place`; with the name of an error or a step, `orders@1/place:outOfStock`; `saga.taken-over`; an origin, or the name of an external API. */
	readonly name: string;
	readonly count: number;
	/** The reason why a workload may not have reached it, and the remedy. */
	readonly hint?: string;
}

type Kind = CoverageItem['kind'];

const journals = sql`
	select saga, operation, step, steps.state, is_compensable
	from flotilla_saga_steps steps join flotilla_sagas sagas on sagas.id = saga order by operation, step`;

type Rows = (service: string, statement: SqlStatement) => readonly SqlRow[];

/** Counts what one run has reached, and knows what it has not. */
export class Coverage {
	readonly #items = new Map<string, { kind: Kind; name: string; count: number; hint?: string }>();
	/** The addresses of the operations, by those that sagas store. */
	readonly #addresses = new Map<string, string>();
	/** The services that have run a saga. */
	readonly #sagas = new Set<string>();
	/** The addresses of the handlers, and of the sagas, whose code has been searched for steps. */
	readonly #searched = { handlers: new Set<string>(), sagas: new Set<string>() };
	/** The latest row of each step of each saga. */
	readonly #steps = new Map<string, SqlRow>();
	readonly #rows: Rows;

	constructor({ services }: App, rows: Rows) {
		this.#rows = rows;
		for (const { contract } of services) {
			for (const { address, errors } of contract.operations.values()) {
				this.#addresses.set(lastingAddress(address), address);
				this.#add('operation', address, 0);
				for (const code of errors.keys()) this.#add('error', `${address}:${code}`, 0);
			}
		}
	}

	/** Wraps an app so that the outcomes of its handlers are counted. */
	watched(app: App): App {
		const watched = (service: Service): Service =>
			withHandlers(service, (operation, handler) => this.#watched(operation, handler));
		return { ...app, services: app.services.map(watched) };
	}

	/** Makes an app show the code of its handlers, which may have sagas that never start. Nothing may have wrapped them. */
	searched(app: App): App {
		const search = ({ address }: Operation, handler: Handler): Handler => {
			this.#search(address, handler, this.#searched.handlers);
			return handler;
		};
		return { ...app, services: app.services.map((service) => withHandlers(service, search)) };
	}

	/** Takes the function of a saga that starts, which may be outside of its handler. Returns a wrapper for its handle. */
	saga({ service, address }: Operation, code: unknown): (s: Members) => Members {
		this.#sagas.add(service);
		this.#search(address, code, this.#searched.sagas);
		return (s) => withLastSteps(s, (step) => this.#add('step', this.#nameOf(address, step), 1));
	}

	hint(address: string, hint: string): void {
		this.#add('operation', address, 0).hint = hint;
	}

	/** @param handler Such as `orders@1/place`, or `orders@1/place in step 'pay'`. */
	crashed(handler: string): void {
		const item = this.#items
			.values()
			.find(({ kind, name }) => kind === 'operation' && name === handler.split(' ', 1)[0]);
		if (item !== undefined) item.hint = CRASH_HINT;
	}

	guessed(origin: string): void {
		this.#add('guess', origin, 1);
	}

	timersEnded(address: string, count: number): void {
		this.#add('timer', address, count);
	}

	/** Notes which steps have run. Call it before time skips, because the journals of old sagas are deleted. */
	readJournals(): void {
		for (const service of this.#sagas) {
			try {
				for (const row of this.#rows(service, journals))
					this.#steps.set(`${service} ${row.saga} ${row.step}`, row);
			} catch {
				// That database is down or damaged.
			}
		}
	}

	/** Returns all items, at the end of a run. */
	items(states: Readonly<Record<string, number>>): readonly CoverageItem[] {
		this.readJournals();
		for (const row of this.#steps.values()) this.#addStep(row);
		for (const [name, { after }] of Object.entries(platformStates)) {
			if (after !== undefined && after in states) this.#add('state', name, states[name] ?? 0);
		}
		return [...this.#items.values()];
	}

	#search(address: string, code: unknown, searched: Set<string>): void {
		if (searched.has(address)) return;
		searched.add(address);
		for (const { name, isCompensable } of declaredSteps(String(code))) {
			this.#add('step', `${address}:${name}`, 0);
			if (isCompensable) this.#add('compensation', `${address}:${name}`, 0);
		}
	}

	/** Steps in a loop count as one, also if their names have a number or an id. */
	#nameOf(address: string, step: string): string {
		const name = step.replace(/#\d+$/, '');
		const isLiteral = this.#items.has(`step ${address}:${name}`);
		return `${address}:${isLiteral ? name : name.replaceAll(/\S*\d\S*/g, '…')}`;
	}

	#addStep({ operation, step, state, is_compensable: isCompensable }: SqlRow): void {
		const name = this.#nameOf(
			this.#addresses.get(String(operation)) ?? String(operation),
			String(step),
		);
		this.#add('step', name, 1);
		// The platform adds the compensation of a child saga, so the app need not reach it.
		if (String(step).startsWith('child ') && !this.#items.has(`compensation ${name}`)) return;
		if (Number(isCompensable) === 1 || state === 'compensated')
			this.#add('compensation', name, Number(state === 'compensated'));
	}

	#watched({ address, streaming }: Operation, handler: Handler): Handler {
		return (input, call: { readonly command?: { readonly state: string } }) => {
			// The handler of a saga first returns when it has handed the command over.
			const succeeded = () =>
				this.#add('operation', address, Number(call.command?.state !== 'delegated'));
			const failed = (error: unknown): void => {
				if (isDeclaredError(error) && error.operation === address)
					this.#add('error', `${address}:${error.code}`, 1);
			};
			try {
				const result = handler(input, call as never);
				if (streaming) return firstOutcome(result as AsyncIterable<unknown>, succeeded, failed);
				if (result instanceof Promise) result.then(succeeded, failed);
				else succeeded();
				return result;
			} catch (error) {
				failed(error);
				throw error;
			}
		};
	}

	#add(kind: Kind, name: string, count: number) {
		const item = this.#items.getOrInsertComputed(`${kind} ${name}`, () => ({
			kind,
			name,
			count: 0,
		}));
		item.count += count;
		return item;
	}
}

/** Reports the steps of an attempt that continues as new, which deletes its journal. */
function withLastSteps(s: Members, report: (step: string) => void): Members {
	const steps: string[] = [];
	const noting =
		(method: unknown) =>
		(name: string, ...others: readonly unknown[]) => {
			steps.push(name);
			return (method as Method)(name, ...others);
		};
	const continueAsNew = (input: unknown) => {
		for (const step of steps.splice(0)) report(step);
		return (s.continueAsNew as Method)(input);
	};
	return { ...s, step: noting(s.step), tx: noting(s.tx), continueAsNew };
}

/** Reports how the first value of a stream turns out, without delaying it. */
function firstOutcome(
	values: AsyncIterable<unknown>,
	succeeded: () => unknown,
	failed: (error: unknown) => void,
): AsyncIterable<unknown> {
	return {
		[Symbol.asyncIterator]: () => {
			const iterator = values[Symbol.asyncIterator]();
			let isFirst = true;
			return {
				next: () => {
					const next = iterator.next();
					if (isFirst) Promise.resolve(next).then(succeeded, failed);
					isFirst = false;
					return next;
				},
				return: (value) => iterator.return?.(value) ?? Promise.resolve({ done: true, value }),
			};
		},
	};
}

import { type App, isDeclaredError, type Service, sql } from 'flotilla';
import { platformStates, type SqlRow, type SqlStatement } from 'flotilla/engine';
import type { Operation } from 'flotilla/gateway';
import { getOrAdd } from '../kernel/collections.ts';
import { type Handler, withHandlers } from '../recording/with-handlers.ts';

/** A part of an app or of the platform that runs may reach. */
export interface CoverageItem {
	/** An `operation` counts when it succeeds, an `error` when its handler throws it, and a `state` is one of `platformStates`. */
	readonly kind: 'operation' | 'error' | 'step' | 'compensation' | 'state';
	/** `orders@1/place`; with the name of an error or a step, `orders@1/place:outOfStock`; or `saga.taken-over`. */
	readonly name: string;
	readonly count: number;
	/** The reason why a workload may not have reached it, and the remedy. */
	readonly hint?: string;
}

type Kind = CoverageItem['kind'];

/** Finds steps with literal names in the code of a saga, also those that no run reaches. */
const STEP = /\.(?:step|tx)\(\s*(['"])((?:(?!\1).)+)\1/g;

const journals = sql`
	select saga, operation, step, steps.state, is_undoable
	from flotilla_saga_steps steps join flotilla_sagas sagas on sagas.id = saga order by operation, step`;

type Rows = (service: string, statement: SqlStatement) => readonly SqlRow[];

/** Counts what one run has reached, and knows what it has not. */
export class Coverage {
	readonly #items = new Map<string, { kind: Kind; name: string; count: number; hint?: string }>();
	/** The services with sagas, and the operations whose code has been searched for steps. */
	readonly #sagas = new Map<string, Set<string>>();
	/** The latest row of each step of each saga. */
	readonly #steps = new Map<string, SqlRow>();
	readonly #rows: Rows;

	constructor({ services }: App, rows: Rows) {
		this.#rows = rows;
		for (const { contract } of services) {
			for (const { address, errors } of contract.operations.values()) {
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

	/** Takes the code of a saga. */
	saga({ service, address }: Operation, code: unknown): void {
		const searched = getOrAdd(this.#sagas, service, () => new Set());
		if (searched.has(address)) return;
		searched.add(address);
		for (const [, , name = ''] of String(code).matchAll(STEP))
			this.#add('step', stepName(address, name), 0);
	}

	hint(address: string, hint: string): void {
		this.#add('operation', address, 0).hint = hint;
	}

	/** Notes which steps have run. Call it before time skips, because the journals of old sagas are deleted. */
	readJournals(): void {
		for (const service of this.#sagas.keys()) {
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

	#addStep({ operation, step, state, is_undoable: isCompensable }: SqlRow): void {
		const name = stepName(String(operation), String(step));
		this.#add('step', name, 1);
		// Stored spelling
		if (Number(isCompensable) === 1 || state === 'undone')
			this.#add('compensation', name, Number(state === 'undone'));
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
		const item = getOrAdd(this.#items, `${kind} ${name}`, () => ({ kind, name, count: 0 }));
		item.count += count;
		return item;
	}
}

/** Steps in a loop count as one. */
function stepName(address: string, step: string): string {
	return `${address}:${step.replace(/#\d+$/, '').replaceAll(/\S*\d\S*/g, '…')}`;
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

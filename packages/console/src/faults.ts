import { randomUUID } from 'node:crypto';
import type { Store } from '@flotilla/opentelemetry/queries';
import type { FaultKind } from './contract.ts';
import type { LocalProcess } from './processes.ts';

/** Breaks a process. Resolves when the fault is over: after `forMs`, or soon after `signal` aborts. */
export type InjectFault = (fault: {
	readonly kind: 'delay' | 'cut' | 'freeze' | 'kill';
	readonly processId: number;
	/** The data directory of the process. */
	readonly data: string;
	readonly forMs: number;
	readonly signal: AbortSignal;
}) => Promise<void>;

interface Fault {
	readonly kind: FaultKind;
	readonly untilMs: number;
	readonly stop: AbortController;
	readonly ended: Promise<void>;
}

/** The faults in progress, at most one for each process. Each leaves a mark, which charts and alerts show. */
export class Faults implements AsyncDisposable {
	readonly #byProcess = new Map<string, Fault>();
	readonly #inject: InjectFault;
	readonly #store: Store;

	constructor(inject: InjectFault, store: Store) {
		this.#inject = inject;
		this.#store = store;
	}

	of(process: string): Pick<Fault, 'kind' | 'untilMs'> | undefined {
		const fault = this.#byProcess.get(process);
		return fault && { kind: fault.kind, untilMs: fault.untilMs };
	}

	/** Returns the reason if it has not begun. */
	begin(
		{ name, processId, data, services }: LocalProcess,
		kind: FaultKind,
		forMs: number,
	): string | undefined {
		if (this.#byProcess.has(name)) return `${name} has a fault already.`;
		const [id, fromMs, stop] = [randomUUID(), Date.now(), new AbortController()];
		// A fault must end even if the store fails.
		const mark = (toMs: number, remark = '') =>
			this.#store
				.mark({ id, kind: 'fault', text: `${kind} ${name}${remark}`, fromMs, toMs, services })
				.catch(() => {});
		const ended = mark(fromMs + forMs)
			.then(() => this.#inject({ kind, processId, data, forMs, signal: stop.signal }))
			.then(
				() => mark(Date.now()),
				(error: Error) => mark(Date.now(), ` (failed: ${error.message.slice(0, 100)})`),
			)
			.finally(() => this.#byProcess.delete(name));
		this.#byProcess.set(name, { kind, untilMs: fromMs + forMs, stop, ended });
		return undefined;
	}

	/** Returns the reason if there is nothing to end. */
	async end(process: string): Promise<string | undefined> {
		const fault = this.#byProcess.get(process);
		if (fault === undefined) return `${process} has no fault.`;
		fault.stop.abort();
		await fault.ended;
		return undefined;
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await Promise.all([...this.#byProcess.keys()].map((process) => this.end(process)));
	}
}

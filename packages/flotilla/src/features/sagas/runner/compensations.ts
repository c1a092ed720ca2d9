import { bindAsyncContext } from '../../../context/async-context.ts';
import type { Entry, Journal, StoredCommand } from '../model/journal.ts';
import type { Suspension } from '../model/waits.ts';
import type { JournalWriter } from './journal-writer.ts';

export interface CompensationsParts {
	readonly journal: Journal;
	/** Calls a command as the compensation of a step. */
	readonly send: (step: string, command: StoredCommand) => Promise<unknown>;
	/** Has a child saga compensated. Returns how long to wait for that; `undefined` once it is done. */
	readonly compensateChild: (id: string) => Promise<Suspension | undefined>;
}

/** Compensates a step. It gets the next entry of the step, and may write that itself. */
export type Compensate = (compensated: Entry) => Promise<unknown>;

/** The compensations of one saga: those that its journal stores, and the functions that its code has given. */
export class Compensations {
	readonly #parts: CompensationsParts;
	readonly #writer: JournalWriter;
	readonly #functions = new Map<string, Compensate>();

	constructor(parts: CompensationsParts, writer: JournalWriter) {
		this.#parts = parts;
		this.#writer = writer;
	}

	/** Takes the function of a step, which runs in the same async context as the step. */
	register(step: string, compensate: Compensate): void {
		this.#functions.set(step, bindAsyncContext(compensate));
	}

	/** A step that has a compensation in the journal, but neither as data nor in the code so far. */
	get missing(): string | undefined {
		const { unknown, compensable } = this.#parts.journal;
		return [...unknown, ...compensable].find(
			({ step, isCompensable, compensation }) =>
				isCompensable && compensation === undefined && !this.#functions.has(step),
		)?.step;
	}

	/** Compensates the steps, the last one first. Returns how long to wait if a child saga has yet to end. */
	async run(): Promise<Suspension | undefined> {
		const { journal, send, compensateChild } = this.#parts;
		for (const entry of journal.compensable) {
			const { step, compensation } = entry;
			const change = { ...entry, state: 'compensated' } as const;
			if (compensation === undefined) await (this.#functions.get(step) as Compensate)(change);
			else if ('command' in compensation) await send(step, compensation);
			else {
				const suspension = await compensateChild(compensation.child);
				if (suspension !== undefined) return suspension;
			}
			if (journal.find(step)?.state !== 'compensated') journal.note(change);
			await this.#writer.flush();
		}
		return undefined;
	}
}

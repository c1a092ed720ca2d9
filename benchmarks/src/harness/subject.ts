import type { Plan } from './plan.ts';
import type { ProcessTree } from './process-tree.ts';

/** A running subject of a measurement. */
export interface Subject<Result = unknown> {
	/** The number of operations in one call of `operate`. Default: 1. */
	readonly operationsAtOnce?: number;

	/**
	 * Runs one operation, or `operationsAtOnce` of them. `n` is different in each call and must
	 * affect the response, so that no response can come from an earlier call.
	 */
	operate(n: number): Promise<Result>;

	/** Whether this is the correct response to operation `n`. Called for every operation. */
	isRight(n: number, response: Result): boolean;

	/** Returns how often the handler has run so far. */
	handlerRuns(): number | Promise<number>;

	/**
	 * Returns the processes to measure, if the work does not happen in this one. Called before and
	 * after each round.
	 */
	processes?(): ProcessTree;

	/** Returns those of `processes` that belong to a database server, whose CPU time is also shown apart. */
	serverProcesses?(): ProcessTree;

	/** The footprint of the system, if it is measured. Read after each round. */
	readonly footprint?: Footprint;

	/**
	 * Checks that all features in the variant's name were active, and throws if not. Called after the
	 * last round, so that its provoked failures do not affect the optimisations of the compiler.
	 */
	prove?(): Promise<void>;

	/** Counts the work behind an operation, after `prove`. Returns the rows of a table. */
	count?(): Promise<readonly Observation[]>;

	/** Makes observations besides speed, after `count`. Only `close` follows. */
	observe?(): Promise<Observation>;

	close?(): void | Promise<void>;
}

/**
 * The cells of a table by the titles of their columns, which are the same for all subjects of a
 * benchmark.
 */
export type Observation = Readonly<Record<string, string | number>>;

/** The resources of a system before it does any work. */
export interface Footprint {
	/** The number of processes under load: database servers start one for each connection. */
	readonly processes: number;
	/** The number of lines that are neither blank nor comments. */
	readonly linesOfCode: number;
	/**
	 * The median time from the start of its processes, with an empty directory, to the first response.
	 */
	readonly coldStartMs?: number;
}

/** An entry in the list of subjects. Its module is loaded only in the process that measures it. */
export interface BenchSubject {
	/** Unique in its bench. */
	readonly id: string;
	/** Subjects are compared within their group. Those without a group form one. */
	readonly group?: string;
	/** The name of the framework: `Moleculer`. */
	readonly subject: string;
	/** The active features. */
	readonly variant: string;
	/** Replaces that of the plan, if it is less. */
	readonly warmUpOperations?: number;
	/** Imports the packages of the subject, which no other process loads, and starts it. */
	readonly start: (plan: Plan) => Promise<Subject>;
	/**
	 * Returns the reason why it cannot take part on this machine; absent or `undefined` if it can.
	 */
	readonly missing?: () => string | undefined;
}

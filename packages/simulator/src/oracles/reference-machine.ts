import type { SqlRow } from 'flotilla/engine';
import type { HandlerRun } from '../recording/records.ts';
import type { PlannedCall } from '../workload/callers.ts';

/** The content of all databases, by service. Only the machine reads it. */
export type Images = ReadonlyMap<string, Image>;

/** Gives a database its saved content again. */
export type Image = () => void;

/** A table as the catalogue of its engine lists it. */
export interface StoredTable {
	/** With its schema, unless that is on the search path. */
	readonly name: string;
	/** Returns the committed rows by their primary key as a JSON array, or else by a number that an update keeps. */
	read(): ReadonlyMap<string, SqlRow>;
}

/** How the next process starts. */
export interface Restart {
	/** Default: the databases stay as they are. */
	readonly images?: Images;
	/** Makes each sequence skip as many ids. It gets the number of the sequence, from 0. */
	readonly idGapOf?: (index: number) => number;
	/** Whether the function of each transaction runs twice. */
	readonly rerunsTransactions?: boolean;
}

/** The decisions that the machine leaves to its reference run. */
export interface MachineHooks {
	/** The delivery waits for the result. @param context Has the id of the event's trace. */
	beforeDelivery(name: string, context: string): Promise<void>;
	/** Takes an undeclared error of a handler. It has a `message` unless something explains it. */
	threw(run: HandlerRun | undefined, message: string | undefined): void;
	/** Returns the response to a request to an external server. */
	fetch(send: () => Promise<Response>): Promise<Response>;
}

/** One simulated process with all services of the app, whose databases can be saved and restored. */
export interface ReferenceMachine {
	/** The services that have a database. */
	readonly services: readonly string[];
	/** The number of simulated events so far, weighted by the engine: a measure of effort that is the same on every computer. */
	readonly events: number;
	hooks: MachineHooks | undefined;
	/** The tables of the app and of the platform, by name. */
	tablesOf(service: string): readonly StoredTable[];
	/** Reads the committed state. The query must fit both dialects. */
	rows(service: string, sql: string): readonly SqlRow[];
	onCommit(service: string, listener: () => void): void;
	images(): Images;
	/**
	 * Puts a later state of the same history under the running process, as if another instance had done that work. The
	 * process keeps its memory, and may then serve only queries. No listener of `onCommit` is called.
	 */
	replace(images: Images): void;
	/** Ends the process as a crash does, lets its leases expire, and waits until its successor is ready. */
	restart(restart: Restart): Promise<void>;
	/** Lets the process run no further event. */
	freeze(): void;
	/** Sets the wall clock, also back. */
	setWallMs(ms: number): void;
	/** Makes the process look for work that has become due. */
	wake(): void;
	/** Calls an operation from inside the process, as its gateway would. */
	call(call: PlannedCall): Promise<unknown>;
}

import { FlotillaError } from 'flotilla';
import type {
	ExclusiveOptions,
	Isolation,
	RandomSource,
	SqlResult,
	SqlRow,
	SqlStatement,
} from 'flotilla/engine';
import type { TableUses } from './table-uses.ts';

/**
 * The data of a database machine. It has one copy, so it shows one transaction at a time: to show another, it rolls the
 * present one back, and repeats the statements of the other. The machine has connections, waits and faults.
 */
export interface DatabaseEngine {
	/** Returns the same data as another of its services sees it. Only PostgreSQL can have several. */
	of?(service: string): ServiceEngine;
	/** Makes a transaction. Nothing runs before its `enter`. */
	begin(access: Access, isolation: Isolation, options?: ExclusiveOptions): EngineTransaction;
	/** Returns a function that runs and commits one statement of an `AutocommitSession`. Only PostgreSQL has it. */
	openSession?(): (sql: string) => SqlResult;
	/** Ends a prepared transaction, which must exist. */
	decide(id: string, outcome: 'commit' | 'abort'): void;
	/** Reads the last committed state, regardless of open transactions. */
	rows(statement: SqlStatement): readonly SqlRow[];
	/** Says what a statement would read and write, without any effect; `undefined` if it cannot at present. */
	usesOf(statement: SqlStatement): TableUses | undefined;
	/** Calls `listener` directly after every commit with writes. It must not throw. */
	onCommit(listener: () => void): void;
	/** Forgets the open transactions. Committed and prepared ones stay. */
	crash(): void;
	restart(): void;
	/** Copies the committed and the prepared transactions. The result returns to them: call it once, after `crash`. */
	copy?(): () => void;
	/** Like `copy`, but its result can be called at any time and again. Open transactions then repeat their statements. */
	save?(): () => void;
	/** Runs and commits a statement of the simulator itself, regardless of open transactions. It calls no listener. */
	administer?(statement: SqlStatement): readonly SqlRow[];
	/** Frees the memory. */
	close(): void;
}

/** The methods whose effect depends on the service. */
export type ServiceEngine = Pick<DatabaseEngine, 'begin' | 'openSession' | 'rows' | 'administer'>;

/** The name, the clock and the randomness of a database. */
export interface EngineSurroundings {
	readonly service: string;
	readonly random: RandomSource;
	wallMs(): number;
}

/** An open transaction. Its work must directly follow a successful `enter`, and throws the errors of `Database`. */
export interface EngineTransaction {
	/** Whether it has taken a lock whose effect no comparison of results would show, so that all others must wait. */
	readonly holdsLock: boolean;
	/** Whether it has taken positions in the log, and others may commit higher ones before it. */
	readonly hasPositions?: boolean;
	/** Whether it has set a savepoint, from which it can continue after a failure. */
	readonly hasSavepoint: boolean;
	/** Shows the state that the transaction sees. Returns `false` if no order of the commits explains its results. */
	enter(): boolean;
	/** Rolls back what the engine shows of it. The next `enter` repeats the statements that had succeeded. */
	leave(): void;
	execute(statement: SqlStatement): Executed;
	/** Runs a statement that creates a savepoint, releases it, or returns to it. */
	savepoint(sql: string): void;
	script(sql: string): void;
	/** Commits, or prepares under an id. `leave` follows. If it throws, nothing was committed. */
	commit(preparedAs: string | undefined): void;
}

/** The result of a statement, and its rows as JSON. */
export interface Executed {
	readonly result: SqlResult;
	readonly rows: string;
}

/** The access of a transaction. */
export type Access =
	| 'read'
	/** Reads while all others wait, because it has lost a conflict before and must not lose again. */
	| 'long read'
	| 'write'
	/** Reads and writes without a time limit while all others wait. */
	| 'exclusive';

export function contention(reason: string): FlotillaError {
	return new FlotillaError('FLOTILLA_DATABASE_CONTENTION', `A transaction ${reason}.`);
}

/** An engine throws this where a server would wait for the locks of a prepared transaction. */
export const lockedOut: FlotillaError = contention('lost against a prepared one');

import type {
	ExclusiveOptions,
	PreparedTransaction,
	SqlResult,
	SqlStatement,
	TransactionStart,
} from 'flotilla/engine';

/** The first port of a database machine. It has one for each of its services. */
export const DATABASE_PORT = 5432;

/** The size of a request or reply on the wire, without its text. */
export const HEAD_BYTES = 40;

/** Returns the name and address of the machine with the database of a service. */
export function databaseMachineName(service: string): string {
	return `db-${service}`;
}

/** A request of a client to a database machine. */
export type Request =
	/** Gets a `result`. `start` opens the transaction first. */
	| {
			readonly type: 'run';
			readonly start: TransactionStart | undefined;
			readonly statement: SqlStatement;
	  }
	/** Gets `done`. */
	| { readonly type: 'script'; readonly sql: string }
	/** Begins a transaction after the others that began like this have ended. Gets `done`. */
	| { readonly type: 'take turn'; readonly start: TransactionStart }
	/** Each gets `done`. */
	| { readonly type: 'savepoint' | 'release savepoint' | 'roll back to savepoint' }
	/** Begins an exclusive transaction. Gets `done`. */
	| { readonly type: 'lock'; readonly options?: ExclusiveOptions }
	/** Makes the connection an `AutocommitSession` after all others have closed. Gets `done`. */
	| { readonly type: 'open session' }
	/** Runs and commits a statement of such a session. Gets a `result`. */
	| { readonly type: 'autocommit'; readonly sql: string }
	/** Commits, or prepares the transaction under an id. Gets `done`. */
	| { readonly type: 'commit'; readonly preparedAs?: string }
	/** Ends a prepared transaction. Gets `done`. */
	| { readonly type: 'decide'; readonly id: string; readonly outcome: 'commit' | 'abort' }
	/** Gets `prepared`. */
	| { readonly type: 'list prepared' }
	/** Ends a snapshot, or rolls back. Gets no reply. */
	| { readonly type: 'end' }
	/** Subscribes the channel to the messages of others. Gets `done`. */
	| { readonly type: 'listen' }
	/** Gets no reply. */
	| { readonly type: 'notify'; readonly messages: readonly string[] };

/** A reply of a database machine. */
export type DatabaseReply =
	| { readonly type: 'result'; readonly result: SqlResult }
	| { readonly type: 'done' }
	| { readonly type: 'prepared'; readonly transactions: readonly PreparedTransaction[] }
	/** An error of the platform or of the engine. The transaction was rolled back. */
	| { readonly type: 'rejected'; readonly error: unknown }
	/** A message of another client, which is no reply to a request. */
	| { readonly type: 'notified'; readonly messages: readonly string[] };

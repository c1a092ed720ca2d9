import { type ErrorCode, FlotillaError, isFlotillaError } from 'flotilla';
import { hostLimits } from 'flotilla/engine';

/** An error of the server (https://www.postgresql.org/docs/15/errcodes-appendix.html). */
interface ServerError {
	readonly code: string;
	readonly message: string;
	readonly severity?: string;
	readonly routine?: string;
	readonly table_name?: string;
	readonly column_name?: string;
	readonly constraint_name?: string;
}

const constraintKinds: Readonly<Record<string, string>> = {
	'23001': 'foreign-key',
	'23502': 'not-null',
	'23503': 'foreign-key',
	'23505': 'unique',
	'23514': 'check',
};

/** SQLSTATE: a lock was not free within `lock_timeout`. */
const LOCKED = '55P03';
const QUERY_CANCELED = '57014';
const TOO_MANY_CONNECTIONS = '53300';

/** Converts an error of the server or the driver. Errors of the platform pass unchanged. */
export function postgresError(database: string, error: unknown): FlotillaError {
	if (isFlotillaError(error)) return error;
	const { code = '', message } = error as ServerError;
	if (code.startsWith('23')) {
		return new FlotillaError(
			'FLOTILLA_DATABASE_CONSTRAINT',
			`A constraint of database ${database} rejected a statement: ${message}.`,
			{ details: constraintDetails(error as ServerError), cause: error },
		);
	}
	if (code === '55000' && message.startsWith('prepared transactions are disabled')) {
		return new FlotillaError(
			'FLOTILLA_CONFIGURATION',
			`Database ${database} cannot take part in a transaction with others: 'max_prepared_transactions' of the PostgreSQL server is 0. Set it to \`max_connections\`, and restart the server.`,
			{ cause: error },
		);
	}
	if (code === LOCKED) {
		const waited = `waited ${hostLimits.preparedWaitMs} ms for a row or table that another transaction has locked`;
		return new FlotillaError(
			'FLOTILLA_DATABASE_CONTENTION',
			`A statement of database ${database} ${waited}. If this persists, \`flotilla transactions list\` shows whether that one waits for its outcome.`,
			{ details: { isLocked: true }, cause: error },
		);
	}
	if (code === TOO_MANY_CONNECTIONS) {
		return new FlotillaError(
			'FLOTILLA_DATABASE_UNAVAILABLE',
			`Database ${database}: ${message}. Raise 'max_connections' of the server, or lower the limit 'databaseConnectionsPerProcess'.`,
			{ details: { isCrowded: true }, cause: error },
		);
	}
	const text = `Database ${database}: ${message || String(error)}.`;
	const details = code === QUERY_CANCELED ? { isTimeout: true } : {};
	return new FlotillaError(codeFor(error), text, { details, cause: error });
}

/**
 * Converts the error of a COMMIT: the transaction may have taken effect, unless the server rejected
 * it.
 */
export function commitError(database: string, error: unknown): unknown {
	const { cause } = error as { readonly cause?: ServerError };
	// An error without a cause is our own: nothing was sent, or the server has responded.
	if (cause === undefined || cause.severity === 'ERROR') return error;
	return new FlotillaError(
		'FLOTILLA_COMMIT_UNKNOWN',
		`Database ${database} was lost while it committed: ${cause.message}.`,
		{ cause },
	);
}

/** SQLSTATE: the database does not exist. */
export const NO_SUCH_DATABASE = '3D000';

/** Returns the code of the server's error, which is the cause of ours. */
export function codeOf(error: unknown): unknown {
	return (error as { readonly cause?: { readonly code?: unknown } }).cause?.code;
}

/** SQLSTATE: an earlier statement of the transaction has failed. */
const FAILED_BEFORE = '25P02';

/**
 * Whether a statement failed because its table changed after it was prepared. The driver then repeats it behind
 * those that were sent with it. So they may be the first to fail, or only the COMMIT.
 */
export function isStale(error: FlotillaError): boolean {
	const { code, routine } = (error.cause ?? {}) as Partial<ServerError>;
	return code === FAILED_BEFORE || (code === '0A000' && routine === 'RevalidateCachedQuery');
}

/** The error of a COMMIT that the server turned into a rollback. */
export function rolledBack(database: string): FlotillaError {
	const message = 'the transaction was rolled back, because a statement had failed';
	return postgresError(database, { code: FAILED_BEFORE, severity: 'ERROR', message });
}

/** Whether a prepared transaction does not exist, perhaps because it has ended. */
export function isUnknownTransaction(error: unknown): boolean {
	return (error as { readonly cause?: Partial<ServerError> }).cause?.code === '42704';
}

/** Whether this error means that the connection is closed. */
export function endsConnection(error: unknown): boolean {
	const { severity, code } = error as { readonly severity?: string; readonly code?: unknown };
	if (severity !== undefined) return severity === 'FATAL' || severity === 'PANIC';
	// Codes of the driver and of Node.js. Our own decoding errors only concern a value.
	return typeof code === 'string' && !isFlotillaError(error) && code !== 'MAX_PARAMETERS_EXCEEDED';
}

function codeFor(error: unknown): ErrorCode {
	const { code = '' } = error as Partial<ServerError>;
	if (code === '40001' || code === '40P01') return 'FLOTILLA_DATABASE_CONTENTION';
	if (code === '53100') return 'FLOTILLA_DATABASE_FULL';
	if (code === 'XX001' || code === 'XX002') return 'FLOTILLA_DATABASE_CORRUPT';
	// Connection, resources, operator intervention (also timeouts), system and internal errors.
	if (/^(?:08|53|57|58|F0|XX)...$/.test(code) || endsConnection(error)) {
		return 'FLOTILLA_DATABASE_UNAVAILABLE';
	}
	return 'FLOTILLA_DATABASE_STATEMENT';
}

function constraintDetails(error: ServerError): Readonly<Record<string, unknown>> {
	const { table_name: table, column_name: column, constraint_name: constraint } = error;
	const subject = constraint ?? (column === undefined ? undefined : `${table}.${column}`);
	return {
		kind: constraintKinds[error.code] ?? 'other',
		...(subject !== undefined && { constraint: subject }),
		...(table !== undefined && { table }),
	};
}

import { type ErrorCode, FlotillaError, isFlotillaError } from 'flotilla';
import { CONNECTION_REMEDY, hostLimits } from 'flotilla/internal';

/** An error of the server (https://www.postgresql.org/docs/15/errcodes-appendix.html). */
interface ServerError {
	readonly code: string;
	readonly message: string;
	readonly routine?: string;
	readonly where?: string;
	readonly detail?: string;
	readonly hint?: string;
	readonly table?: string;
	readonly column?: string;
	readonly constraint?: string;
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
const OUT_OF_MEMORY = '53200';
const TOO_MANY_CONNECTIONS = '53300';

/** Converts the error of a statement. */
export function postgresError(database: string, error: unknown): FlotillaError {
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
	if (code === TOO_MANY_CONNECTIONS) return connectionError(database, error);
	if (
		code === '22021' &&
		message.endsWith('0x00') &&
		/\$\d/.test((error as ServerError).where ?? '')
	) {
		return new FlotillaError(
			'FLOTILLA_DATABASE_STATEMENT',
			`Database ${database}: a parameter is an array, but its place takes text or JSON. Write \`= any(array)\` instead of \`in (array)\`, cast it (\`::text[]\`), or pass json(value).`,
			{ cause: error },
		);
	}
	const text = `Database ${database}: ${message || String(error)}.${remedyOf(error as ServerError)}`;
	const details = code === QUERY_CANCELED ? { isTimeout: true } : {};
	return new FlotillaError(codeFor(error), text, { details, cause: error });
}

/** Only the hint says which of the server's tables of locks is full. */
function remedyOf({ code, hint }: ServerError): string {
	if (code !== OUT_OF_MEMORY || hint === undefined) return '';
	const cause = hint.includes('max_pred_locks')
		? ' One serializable transaction that stays open keeps the locks of all later ones: look for it in pg_stat_activity and pg_prepared_xacts.'
		: '';
	return ` ${hint}${cause}`;
}

/** The error of a connection that could not be opened, or was lost. Errors of the platform pass unchanged. */
export function connectionError(database: string, cause: unknown): FlotillaError {
	if (isFlotillaError(cause)) return cause;
	const { code, message } = cause as ServerError;
	const text = `Database ${database}: ${message || String(cause)}.`;
	// PgBouncer has one code for all its errors.
	if (code !== TOO_MANY_CONNECTIONS && !message.startsWith('no more connections allowed')) {
		return new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', text, { cause });
	}
	return new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', `${text} ${CONNECTION_REMEDY}`, {
		details: { isCrowded: true },
		cause,
	});
}

/** The error of a connection that needs the primary. */
export function onStandby(database: string): FlotillaError {
	const reason =
		'the server accepts no writes: it is a standby, or has default_transaction_read_only = on';
	return connectionError(database, new Error(reason));
}

/**
 * The messages with which PgBouncer disconnects a client that waits for a server connection. They share their code
 * with those that it sends after it has forwarded a request.
 */
const NOT_FORWARDED =
	/^(?:query_wait_timeout|server login has been failing|pgbouncer cannot connect to server)/;
const PROTOCOL_VIOLATION = '08P01';

/** The error of a COMMIT that was sent, and whose connection ended before the response. */
export function lostCommit(database: string, cause: Error): FlotillaError {
	const { code } = cause as Partial<ServerError>;
	if (code === PROTOCOL_VIOLATION && NOT_FORWARDED.test(cause.message))
		return connectionError(database, cause);
	const message = `Database ${database} was lost while it committed: ${cause.message}.`;
	return new FlotillaError('FLOTILLA_COMMIT_UNKNOWN', message, { cause });
}

/** SQLSTATE: the database does not exist. */
export const NO_SUCH_DATABASE = '3D000';

/** Returns the code of the server's error, which is the cause of ours. */
export function codeOf(error: unknown): unknown {
	return (error as { readonly cause?: { readonly code?: unknown } }).cause?.code;
}

/** SQLSTATE: an earlier statement of the transaction has failed. */
const FAILED_BEFORE = '25P02';

/** Whether a statement failed because its table changed after it was prepared. */
export function isStale(error: FlotillaError): boolean {
	return isOutdated(error.cause);
}

function isOutdated(error: unknown): boolean {
	const { code, routine } = (error ?? {}) as Partial<ServerError>;
	return code === '0A000' && routine === 'RevalidateCachedQuery';
}

/** The reason to give up a statement whose values were checked against types that have changed. It counts as stale. */
export function changedTypes(): Error {
	const error = new Error('a column has changed its type');
	return Object.assign(error, { code: '0A000', routine: 'RevalidateCachedQuery' });
}

/** The error of a statement that did not run. */
export function skipped(database: string): FlotillaError {
	const message = 'the statement was skipped, because an earlier one of its transaction had failed';
	return postgresError(database, { code: FAILED_BEFORE, message });
}

/** The error of a COMMIT that the server turned into a rollback. */
export function rolledBack(database: string): FlotillaError {
	const message = 'the transaction was rolled back, because a statement had failed';
	return postgresError(database, { code: FAILED_BEFORE, message });
}

/** Whether a prepared transaction does not exist, perhaps because it has ended. */
export function isUnknownTransaction(error: unknown): boolean {
	return (error as { readonly cause?: Partial<ServerError> }).cause?.code === '42704';
}

function codeFor(error: unknown): ErrorCode {
	const { code = '' } = error as Partial<ServerError>;
	// A savepoint must not recover from a stale statement: the whole function runs again.
	if (code === '40001' || code === '40P01' || isOutdated(error))
		return 'FLOTILLA_DATABASE_CONTENTION';
	if (code === '53100') return 'FLOTILLA_DATABASE_FULL';
	if (code === 'XX001' || code === 'XX002') return 'FLOTILLA_DATABASE_CORRUPT';
	// Connection, resources, operator intervention (also timeouts), system and internal errors.
	if (/^(?:08|53|57|58|F0|XX)...$/.test(code)) {
		return 'FLOTILLA_DATABASE_UNAVAILABLE';
	}
	return 'FLOTILLA_DATABASE_STATEMENT';
}

function constraintDetails(error: ServerError): Readonly<Record<string, unknown>> {
	const { table, column, constraint } = error;
	const subject = constraint ?? (column === undefined ? undefined : `${table}.${column}`);
	return {
		kind: constraintKinds[error.code] ?? 'other',
		...(subject !== undefined && { constraint: subject }),
		...(table !== undefined && { table }),
	};
}

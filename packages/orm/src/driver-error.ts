import type { FlotillaError } from 'flotilla';

/** The fields of a PostgreSQL error that `pg` reports, and that libraries read. */
const serverFields = [
	'severity',
	'detail',
	'hint',
	'position',
	'where',
	'schema',
	'table',
	'column',
	'dataType',
	'constraint',
] as const;

/**
 * The failure of a statement, in the form that libraries expect of a driver. If a transaction fails with it, or with an
 * error whose `cause` it is, the caller gets the error of the platform instead.
 */
export class DriverError extends Error {
	readonly '~flotilla' = 'driver-error' as const;
	/** The SQLSTATE if PostgreSQL rejected the statement, such as `23505`; otherwise the code of `cause`. */
	readonly code: string;
	declare readonly cause: FlotillaError;
	/** The name of the violated constraint. It and the other fields of `pg` exist only with an SQLSTATE. */
	declare readonly constraint?: string;

	constructor(cause: FlotillaError) {
		super(cause.message, { cause });
		this.name = 'DriverError';
		const original = (cause.cause ?? {}) as Readonly<Record<string, unknown>>;
		const { code } = original;
		const isOfServer = typeof code === 'string' && typeof original.severity === 'string';
		this.code = isOfServer ? code : cause.code;
		if (!isOfServer) return;
		// Prisma finds the names of tables and columns in it.
		this.message = String(original.message);
		for (const field of serverFields) Object.assign(this, { [field]: original[field] });
	}
}

/** Whether this is the failure of a statement. Drizzle and Prisma have it as the `cause` of their errors. */
export function isDriverError(error: unknown): error is DriverError {
	return (error as DriverError | undefined)?.['~flotilla'] === 'driver-error';
}

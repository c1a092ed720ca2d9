// A server with `default_transaction_read_only = on` counts as a standby: administrators fence a former primary so.
// A direct connection leaves that parameter alone, so the server rejects its writes, and reports a change. Behind a pooler
// another client may have set it in the session, so each transaction asks for the server's own value.

/** The parameter, which the server reports to its client whenever it changes. */
export const READ_ONLY = 'default_transaction_read_only';

/**
 * An expression that fails on a read-only server, so that the server skips the rest of the flight. Null as a value means that
 * of the server, the database or the role. `pg_settings` has it too, but takes a hundred times as long.
 */
export const WRITABLE_CHECK: string = `cast(case when set_config('${READ_ONLY}', null, true) = 'on' then 'the server is read-only' end as int)`;

/** A statement that has failed. */
interface Failure {
	/** The SQLSTATE. */
	readonly code: unknown;
	/** Whether the statement is a BEGIN, or has `WRITABLE_CHECK`. */
	readonly isCheck: boolean;
	/** Whether its transaction was begun for writes. */
	readonly mayWrite: boolean;
}

/** Whether a statement has failed because the server accepts no writes. A pooler keeps its clients when its server becomes a standby. */
export function showsReadOnly({ code, isCheck, mayWrite }: Failure): boolean {
	// A standby does not support our BEGIN (0A000), and the check fails in its cast (22P02).
	return isCheck ? code === '0A000' || code === '22P02' : mayWrite && code === '25006';
}

/**
 * Undoes all that a stored function can leave in a session. Unlike `discard all`, it keeps the prepared statements, and can
 * follow a COMMIT in the same packet, so that a pooler sends both to the same session.
 */
export const SESSION_RESET: readonly string[] = [
	'reset session authorization',
	'reset role',
	'reset all',
	'close all',
	'unlisten *',
	'discard temp',
	'discard sequences',
	'select pg_catalog.pg_advisory_unlock_all()',
];

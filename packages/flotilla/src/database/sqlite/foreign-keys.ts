import type { SqliteConnection } from './sqlite-connection.ts';

/** Has no effect in a transaction. */
export function enforceForeignKeys(connection: SqliteConnection, isEnforced: boolean): void {
	connection.exec(`pragma foreign_keys = ${isEnforced ? 'on' : 'off'}`);
}

import { FlotillaError, isFlotillaError } from 'flotilla';
import { bareMessage, CONNECTION_REMEDY } from 'flotilla/internal';
import { backupLimits } from '../limits.ts';

type Command = 'backup' | 'restore';

const needs: Readonly<Record<Command, string>> = {
	backup: 'A backup needs 2 connections for each database and role of the services, and 2 more.',
	restore: `A restore needs up to ${backupLimits.migratedTogether + 2} connections for each database and role of the services.`,
};

/** Rethrows an error. The usual remedy for a full server names limits that do not apply to these commands. */
export function explainFullServer(error: unknown, command: Command): never {
	if (!isFlotillaError(error) || !error.message.includes(CONNECTION_REMEDY)) throw error;
	const remedy = `${needs[command]} Close other connections, or raise the limit that rejected this one: 'max_connections' of the server, or that of the role, the database or the pooler.`;
	const { code, effect, details, cause } = error;
	const message = bareMessage(error).replaceAll(CONNECTION_REMEDY, remedy);
	throw new FlotillaError(code, message, { effect, details, cause });
}

import { upcastInput } from '../../../call/sent-input.ts';
import { distinctValues } from '../../../database/statements/distinct-values.ts';
import { list, sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import type { StoredCommands } from '../../../service/stored-commands.ts';
import { commandOfRow } from '../../../service/stored-commands.ts';
import { isQueued } from './states.ts';

/** Equal for the jobs that one version of the code has enqueued for one command. An index has this text. */
const form = sql`(operation || ' ' || cast(version as text) || ' ' || cast(coalesce(since_version, 0) as text) || ' ' || cast(schema_version as text))`;

/**
 * Finds a job that could only fail: this version of its sender no longer needs its command, or the command
 * takes another input now. Looks at the oldest and the newest job of each command and version, because
 * jobs between them come from the same versions.
 *
 * @returns The reason, which names the job; `undefined` when all can run.
 */
export async function findUnreadable(
	session: SqlSession,
	sender: string,
	commands: StoredCommands,
): Promise<string | undefined> {
	// Failed jobs wait for an operator, who needs a running process to discard them.
	const queued = sql`from flotilla_jobs where ${isQueued}`;
	// For a plain `min(entry)`, PostgreSQL may search the primary key.
	const oldest = sql`select entry ${queued} and ${form} >= found order by ${form}, entry limit 1`;
	const newest = sql`select entry ${queued} and ${form} <= found order by ${form} desc, entry desc limit 1`;
	const ends = await session.query(sql`
		with recursive ${distinctValues(sql`forms`, form, queued)}
		select (${oldest}) as oldest, (${newest}) as newest from forms where found is not null
		union all select min(entry), max(entry) from flotilla_jobs
		where worker is not null and substr(id, 1, 6) <> 'every/' group by ${form}`);
	const entries = ends.rows.flatMap((row) => [Number(row.oldest), Number(row.newest)]);
	if (entries.length === 0) return undefined;
	const { rows } = await session.query(sql`
		select id, operation, input, schema_version, version, since_version from flotilla_jobs
		where entry in (${list(entries)}) order by entry`);
	for (const row of rows) {
		const { id, operation, input, version, since_version: since } = row;
		const schemaVersion = Number(row.schema_version);
		const job = `The job ${commandOfRow(row)} ${id} of '${sender}' has not ended`;
		const versions = { version: Number(version), since: Number(since), schemaVersion };
		const found = commands.find(String(operation), versions);
		if (found === undefined) return `${job}, but this version does not need that command.`;
		if ('problem' in found) return `${job}, but ${found.problem}.`;
		const command = found.operation;
		const stored = input === '' ? undefined : JSON.parse(String(input));
		const current = upcastInput(command, { input: stored, schemaVersion });
		if ('problem' in current) return `${job}, but its input ${current.problem}.`;
		const checked = await command.input?.check(current.value);
		const [issue] = checked?.issues ?? [];
		if (issue !== undefined) {
			return `${job}, but its input does not match the command: ${issue.path} ${issue.message}.`;
		}
	}
	return undefined;
}

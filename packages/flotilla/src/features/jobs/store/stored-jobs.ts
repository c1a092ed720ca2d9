import { upcastInput } from '../../../call/sent-input.ts';
import { sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import type { StoredCommands } from '../../../service/stored-commands.ts';
import { commandOfRow } from '../../../service/stored-commands.ts';
import { hasFailed } from './states.ts';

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
	const { rows } = await session.query(sql`
		select id, job.operation, input, schema_version, version, since_version
		from (
			select operation, min(entry) as oldest, max(entry) as newest from flotilla_jobs
			where not (${hasFailed}) and id not like 'every/%'
			group by operation, version, since_version, schema_version
		) as ends join flotilla_jobs as job on job.entry in (oldest, newest)
		order by entry`);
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

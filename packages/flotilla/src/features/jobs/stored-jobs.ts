import { upcastInput } from '../../call/sent-input.ts';
import type { Operation } from '../../contract/compile-operations.ts';
import { sql } from '../../database/sql.ts';
import type { SqlSession } from '../../host/database.ts';
import { storedRejected } from './job-store.ts';

/**
 * Finds a job that could only fail: this version of its sender no longer needs its command, or the command
 * takes another input now. Looks at the oldest and the newest job of each command and schema version, because
 * jobs between them come from the same versions.
 *
 * @param commands The commands that jobs may call, by address.
 * @returns The reason, which names the job; `undefined` when all can run.
 */
export async function findUnreadable(
	session: SqlSession,
	sender: string,
	commands: ReadonlyMap<string, Operation>,
): Promise<string | undefined> {
	// Failed jobs wait for an operator, who needs a running process to discard them.
	const { rows } = await session.query(sql`
		select id, job.operation, input, schema_version
		from (
			select operation, min(entry) as oldest, max(entry) as newest from flotilla_jobs
			where state not in ('parked', ${storedRejected}) and id not like 'every/%' group by operation, schema_version
		) as ends join flotilla_jobs as job on job.entry in (oldest, newest)
		order by entry`);
	for (const { id, operation, input, schema_version: version } of rows) {
		const job = `The job ${operation} ${id} of '${sender}' has not ended`;
		const command = commands.get(String(operation));
		if (command === undefined) return `${job}, but this version does not need that command.`;
		const stored = input === '' ? undefined : JSON.parse(String(input));
		const current = upcastInput(command, { input: stored, schemaVersion: Number(version) });
		if ('problem' in current) return `${job}, but its input ${current.problem}.`;
		const checked = await command.input?.check(current.value);
		const [issue] = checked?.issues ?? [];
		if (issue !== undefined) {
			return `${job}, but its input does not match the command: ${issue.path} ${issue.message}.`;
		}
	}
	return undefined;
}

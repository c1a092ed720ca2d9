import type { AdminCallOptions, AdminPage, ById, QueueFilter } from 'flotilla/admin';
import { UsageError } from '../usage-error.ts';

/** The options that select both jobs and sagas. Times are milliseconds since 1970. */
export interface QueueArguments extends Pick<QueueFilter, 'id' | 'command' | 'error'> {
	readonly since?: number;
	readonly until?: number;
}

export function queueFilterOf({ id, command, error, since, until }: QueueArguments): QueueFilter {
	return { id, command, error, sinceMs: since, untilMs: until };
}

interface Shows {
	show(item: ById, options: AdminCallOptions): Promise<AdminPage<{ readonly service: string }>>;
}

/**
 * Finds the service in which to change a job or saga. Several may have the same id, if it is a key or names a schedule.
 *
 * @returns Nothing if no service has it.
 * @throws {UsageError} Several services have it or may have it, and `service` chooses none.
 */
export async function serviceWith(
	client: Shows,
	id: string,
	service: string | undefined,
): Promise<string | undefined> {
	if (service !== undefined) return service;
	const { items, isComplete } = await client.show({ id }, {});
	const names = [...new Set(items.map((item) => item.service))];
	if (names.length === 0 || (names.length === 1 && isComplete)) return names[0];
	const reason = names.length > 1 ? 'is ambiguous' : 'may also exist in an unavailable process';
	const choices = names.map((name) => `--service ${name}`).join(', or ');
	throw new UsageError(`The id '${id}' ${reason}. Nothing was changed. Choose with ${choices}.`);
}

import type { DatabaseSync } from 'node:sqlite';
import { setTimeout as sleep } from 'node:timers/promises';
import { backupLimits } from '../limits.ts';
import { fail } from '../options.ts';

interface MomentOptions {
	readonly signal?: AbortSignal | undefined;
	/** A further condition on the moment that the open transactions show. */
	readonly accepts?: (() => Promise<boolean>) | undefined;
}

/**
 * Begins a read transaction in each database, so that all show one moment, without a lock. It reads the versions of all, and then
 * begins all. If no version has changed, each had its state at the time between the two rounds.
 *
 * @see Afek et al., Atomic Snapshots of Shared Memory (1993): the double collect
 */
export async function beginAtOneMoment(
	connections: readonly DatabaseSync[],
	{ signal, accepts = async () => true }: MomentOptions,
): Promise<void> {
	const statements = connections.map((one) => one.prepare('pragma data_version'));
	const versions = (): string => statements.map((one) => one.get()?.data_version).join();
	const untilMs = performance.now() + backupLimits.momentWaitMs;
	while (performance.now() < untilMs) {
		const before = versions();
		for (const connection of connections) connection.exec('begin');
		// The first read of a transaction fixes its state.
		if (versions() === before && !connections.some(isInDoubt) && (await accepts())) return;
		for (const connection of connections) connection.exec('rollback');
		await sleep(1, undefined, { signal });
	}
	fail(
		'There was no moment without a commit and without a transaction in doubt. See `flotilla transactions` while the app runs.',
	);
}

function isInDoubt(connection: DatabaseSync): boolean {
	const exists = (rows: string): boolean =>
		connection.prepare(`select 1 from ${rows}`).get() !== undefined;
	return exists("sqlite_schema where name = 'flotilla_prepared'") && exists('flotilla_prepared');
}

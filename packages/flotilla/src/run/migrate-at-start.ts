import { checkMigrations, migrate, type PendingMigration } from '../database/migrations/migrate.ts';
import type { MigrationPlan } from '../database/migrations/migration-steps.ts';
import { waitOptionsOf } from '../database/migrations/migration-waits.ts';
import type { Database } from '../host/database.ts';
import type { Host } from '../host/host.ts';
import type { Limits } from '../limits.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';

interface MigrationParts {
	readonly host: Host;
	readonly limits: Limits;
	readonly telemetry: Telemetry;
}

/** Checks all databases, then migrates one after another. A process without databases does not load this. */
export async function migrateAtStart(
	plans: readonly { readonly database: Database; readonly plan: MigrationPlan }[],
	{ host, limits, telemetry }: MigrationParts,
): Promise<void> {
	const outdated = [];
	for (const { database, plan } of plans) {
		const pending = await checkMigrations(database, plan, host.crypto);
		logBaseline(pending, telemetry);
		if (pending.length > 0) outdated.push({ database, plan });
	}
	const waits = waitOptionsOf(limits, telemetry);
	for (const { database, plan } of outdated) await migrate(database, plan, host, waits);
}

function logBaseline(pending: readonly PendingMigration[], telemetry: Telemetry): void {
	const last = pending.findLast(({ isBaselined }) => isBaselined);
	if (last === undefined) return;
	telemetry.log(
		'info',
		'the database has the tables of its baseline, so those migrations do not run',
		{
			database: last.database,
			baseline: last.name,
		},
	);
}

import { sleep } from '../call/sleep.ts';
import { checkMigrations, migrate, type PendingMigration } from '../database/migrations/migrate.ts';
import { waitOptionsOf } from '../database/migrations/migration-waits.ts';
import type { Host } from '../host/host.ts';
import type { Limits } from '../limits.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import { runLimits } from './limits.ts';
import type { OrderParts, PlannedDatabase } from './migration-order.ts';

const FIRST_RETRY_MS = 100;
const LAST_RETRY_MS = 2_000;

interface MigrationParts {
	readonly host: Host;
	readonly limits: Limits;
	readonly telemetry: Telemetry;
}

/** Checks all databases, then migrates one after another. A process without databases does not load this. */
export async function migrateAtStart(
	plans: readonly PlannedDatabase[],
	{ host, limits, telemetry }: MigrationParts,
): Promise<void> {
	const outdated: PlannedDatabase[] = [];
	for (const { database, plan } of plans) {
		const pending = await checkMigrations(database, plan, host.crypto);
		logBaseline(pending, telemetry);
		if (pending.length > 0) outdated.push({ database, plan });
	}
	const waits = waitOptionsOf(limits, telemetry);
	const steps: Pick<OrderParts, 'check' | 'migrate'> = {
		check: async (some) =>
			(
				await Promise.all(
					some.map(({ database, plan }) => checkMigrations(database, plan, host.crypto)),
				)
			).flat(),
		async migrate(some) {
			for (const { database, plan } of some) await migrate(database, plan, host, waits);
		},
	};
	const firstOf = ({ database, plan }: PlannedDatabase) =>
		plan.declaration?.sharedBy?.[0] ?? database.name;
	for (const group of Map.groupBy(outdated, firstOf).values()) {
		const sharedBy = group[0]?.plan.declaration?.sharedBy;
		const absent = sharedBy?.filter(
			(name) => !plans.some(({ database }) => database.name === name),
		);
		if (absent === undefined) await steps.migrate(group);
		else await migrateShared(group, absent, { ...steps, host, telemetry });
	}
}

/** @param absent The services with the same tables that other processes run. */
async function migrateShared(
	plans: readonly PlannedDatabase[],
	absent: readonly string[],
	{
		host: { clock },
		telemetry,
		...steps
	}: Pick<OrderParts, 'check' | 'migrate'> & Omit<MigrationParts, 'limits'>,
): Promise<void> {
	const { isRejection, migrateInTurn } = await import('./migration-order.ts');
	const isPartial = absent.length > 0;
	const deadlineMs = clock.monotonicMs() + runLimits.sharedTablesWaitMs;
	for (let delayMs = FIRST_RETRY_MS; ; delayMs = Math.min(2 * delayMs, LAST_RETRY_MS)) {
		try {
			return await migrateInTurn(plans, { ...steps, isPartial });
		} catch (error) {
			if (!isPartial || !isRejection(error) || clock.monotonicMs() >= deadlineMs) throw error;
			if (delayMs === FIRST_RETRY_MS)
				telemetry.log('info', 'a migration waits for those of services with the same tables', {
					services: absent.join(', '),
					reason: error.message,
				});
		}
		await sleep(clock, delayMs, undefined);
	}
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

import { existsSync, globSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { isFlotillaError } from 'flotilla';
import { migrateApp, type PendingMigration } from 'flotilla/internal/run';
import { warnOfUnreadEnv } from '../config/env-file.ts';
import type { Flags } from '../config/flags.ts';
import { runLimitsOf } from '../config/limits.ts';
import { furtherShards } from '../config/shards.ts';
import { exitCodes } from '../exit-codes.ts';
import { openProject } from '../project/open-project.ts';
import { appDirOf } from '../serve/data-directory.ts';
import { databasesOf, shardsOf } from '../serve/database.ts';
import { onShardText } from '../terminal/on-shard.ts';
import { printRows } from '../terminal/print-rows.ts';
import { quantity } from '../terminal/quantity.ts';
import { table } from '../terminal/table.ts';
import { UsageError } from '../usage-error.ts';

export interface MigrateOptions {
	readonly check?: boolean;
	readonly json?: boolean;
}

/** Runs or lists the pending migrations of an app. @returns The exit code. */
export async function migrate(
	path: string | undefined,
	flags: Flags,
	{ check = false, json }: MigrateOptions,
): Promise<number> {
	const { settings, app } = await openProject(path, flags);
	await warnOfUnreadEnv(settings.projectDir);
	const databases = await databasesOf(app, settings);
	if (databases !== undefined && !('open' in databases)) {
		throw new UsageError(
			'Replicated databases migrate when the first member of a new version starts. Nothing was changed.',
		);
	}
	const { serve } = settings;
	// Embedded databases have one shard, as under `flotilla dev`.
	const shards = databases && (await shardsOf(app, settings));
	if (databases !== undefined && app.services.some(({ sharded }) => sharded)) {
		const { rejectUnconfiguredShards } = await import('../shards/sharded-services.ts');
		await rejectUnconfiguredShards(app, { databases, serve, further: furtherShards(settings) });
	}
	const appDir = appDirOf(app, settings);
	await using scratch = await mkdtempDisposable(join(tmpdir(), 'flotilla-migrate-'));
	// A server needs no lock on the data directory, which the running version holds. A check creates no directory.
	const isUsed = wasUsed(appDir);
	const directories =
		databases === undefined && (!check || isUsed)
			? { dataDir: appDir }
			: { dataDir: scratch.path, ...(isUsed && { appDir }) };
	try {
		const migrations = await migrateApp(app, {
			check,
			limits: runLimitsOf(settings),
			...directories,
			...(serve && { serve }),
			...(databases && { databases }),
			...(shards && { shards }),
		});
		printRows(migrations, json, () => textOf(migrations, check));
		return exitCodes.ok;
	} catch (error) {
		if (!isFlotillaError(error) || !error.code.includes('_MIGRATION_')) throw error;
		console.error(error.message);
		if (error.effect === 'none') console.error('No migration took effect.');
		return exitCodes.found;
	}
}

/** Whether an app has run with this directory. An earlier `flotilla up` created only those beside it. */
function wasUsed(appDir: string): boolean {
	return (
		existsSync(appDir) ||
		globSync(`${basename(appDir)}-*/flotilla.json`, { cwd: dirname(appDir) }).length > 0
	);
}

function textOf(migrations: Awaited<ReturnType<typeof migrateApp>>, check: boolean): string {
	if (migrations.length === 0) return 'All databases are up to date.';
	const rows = migrations.map((one) => [
		onShardText(one.database, one.shard),
		one.name,
		remarkOn(one),
	]);
	const count = migrations.filter(({ isBaselined }) => !isBaselined).length;
	return `${table(rows)}\n${quantity(count, 'migration')} ${check ? 'would run' : 'ran'}.`;
}

function remarkOn({ isBaselined, isCompatible }: PendingMigration): string {
	if (isBaselined) return 'baseline: only recorded, because its tables exist';
	return isCompatible ? '' : 'older versions do not start after it';
}

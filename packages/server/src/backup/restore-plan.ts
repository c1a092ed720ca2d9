import { hash } from 'node:crypto';
import type { App, Migration } from 'flotilla';
import type { MigrationPlace, PlannedDatabase } from 'flotilla/internal/run';
import { markOf } from './marks.ts';
import { fail } from './options.ts';
import type { Head, ServiceHead } from './snapshot/format.ts';

const SAME_VERSION = 'Restore it with the version of the app that it came from.';

/** Checks that this version of the app can build the tables of a snapshot. */
export function checkVersion(app: App, head: Head): void {
	if (head.app !== app.name)
		fail(`The snapshot belongs to the app '${head.app}', not to '${app.name}'.`);
	for (const { name, dialect, migrations } of head.services) {
		const service = app.services.find(({ contract }) => contract.name === name);
		if (service?.migrations === undefined)
			fail(`The snapshot has a database of '${name}', which the app lacks. ${SAME_VERSION}`);
		if (service.database?.managedElsewhere) continue;
		for (const applied of migrations.filter(({ owner }) => owner === 'service')) {
			const { sql = '', formerChecksums = [] } =
				service.migrations.find((one) => one.name === applied.name) ?? {};
			const checksum = hash(
				'sha256',
				(typeof sql === 'string' ? sql : sql[dialect]).replaceAll('\r\n', '\n'),
			);
			if (checksum !== applied.checksum && !formerChecksums.includes(applied.checksum))
				fail(
					`The snapshot has the migration '${applied.name}' of '${name}', which the app lacks or has edited. ${SAME_VERSION}`,
				);
		}
	}
}

/**
 * The migrations that had run when the snapshot was taken. The next start runs the later ones, on the restored rows. Until the
 * restore has ended, marks keep the app from starting.
 */
export function planAsOf(head: ServiceHead, { database, plan }: PlannedDatabase): PlannedDatabase {
	const { name, migrations } = head;
	const applied = (all: readonly Migration[], owners: readonly string[]) =>
		all.filter((one) =>
			migrations.some(({ name, owner }) => name === one.name && owners.includes(owner)),
		);
	const features = (plan.features ?? []).map((one) => ({
		name: one.name,
		migrations: applied(one.migrations ?? [], ['flotilla', `feature:${one.name}`]),
	}));
	const known = [...plan.platform, ...features.flatMap((one) => one.migrations)].map(
		(one) => one.name,
	);
	const newer = migrations.find(
		(one) => one.owner === 'flotilla' && !one.isCompatible && !known.includes(one.name),
	);
	if (newer !== undefined)
		fail(
			`The snapshot of '${name}' has tables of a newer version of Flotilla ('${newer.name}'). ${SAME_VERSION}`,
		);
	const service = plan.declaration?.managedElsewhere
		? plan.service
		: migrationsAsOf(head, plan.service, plan.declaration?.baseline);
	return {
		database,
		plan: {
			...plan,
			platform: [markOf('restoring'), markOf('moved'), ...applied(plan.platform, ['flotilla'])],
			features,
			service,
		},
	};
}

/** The migrations of all services, in the order in which they have run. */
export function historyOf({ services }: Head): readonly MigrationPlace[] {
	return services
		.flatMap(({ name, migrations }) => migrations.map((one) => ({ ...one, database: name })))
		.filter(({ owner }) => owner === 'service')
		.toSorted((left, right) => left.appliedAtMs - right.appliedAtMs);
}

/** A snapshot from the time when another tool ran the migrations records none. It has the schema of the baseline. */
export function migrationsAsOf(
	head: ServiceHead,
	all: readonly Migration[],
	baseline: string | undefined,
): readonly Migration[] {
	const recorded = all.filter((one) =>
		head.migrations.some(({ name, owner }) => name === one.name && owner === 'service'),
	);
	return recorded.length > 0
		? recorded
		: all.slice(0, all.findIndex(({ name }) => name === baseline) + 1);
}

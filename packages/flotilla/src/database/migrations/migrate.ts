import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock } from '../../host/clock.ts';
import type { Cryptography } from '../../host/cryptography.ts';
import type { Database, ScriptSession, SqlRow, SqlSession } from '../../host/database.ts';
import { defaultLimits } from '../../limits.ts';
import { rowSource } from '../rows/batched-rows.ts';
import { separateReads } from '../session/single-statement.ts';
import { sql } from '../statements/sql.ts';
import { blockingMarks } from './blocking-marks.ts';
import { withoutHistory } from './current-schema.ts';
import { baselinedSteps, checkManagedSchema } from './existing-schema.ts';
import { scriptRunner } from './migration-scripts.ts';
import {
	addsEnumValue,
	examine,
	isCompatibleStep,
	type MigrationPlan,
	type Owner,
	type Step,
	stepsOfPlan,
} from './migration-steps.ts';
import { type MigrationWaitOptions, MigrationWaits } from './migration-waits.ts';
import { runNonTransactional } from './non-transactional.ts';
import { type ForeignKeyPlan, planForeignKeys } from './table-rebuild.ts';

interface Target {
	readonly database: Database;
	readonly plan: MigrationPlan;
	readonly steps: readonly Step[];
}

/** A database at the start of a transaction. */
interface Planned extends Target {
	readonly foreignKeys: ForeignKeyPlan;
}

/** A step that must run outside of a transaction. */
interface Outside extends Target {
	readonly step: Step;
	readonly openSession: NonNullable<Database['openSession']>;
}

/** The reason why the migrations of a database cannot continue in the open transaction. */
type Interruption = Outside | 'commit';

interface Schedule {
	/** The steps of the open transaction. */
	readonly now: readonly Step[];
	readonly next: readonly Interruption[];
}

interface MigrationHost {
	readonly crypto: Cryptography;
	readonly clock: Clock;
}

/** A migration that a database lacks. */
export interface PendingMigration {
	readonly database: string;
	readonly name: string;
	/** Whether versions without it still start after it. */
	readonly isCompatible: boolean;
	/** Present if the database has its changes already, so that it is only recorded. See `baseline`. */
	readonly isBaselined?: true;
}

/**
 * Compares a database with its migrations without changing anything. Returns the pending ones.
 *
 * @throws {FlotillaError} `FLOTILLA_MIGRATION_CHANGED`, `FLOTILLA_MIGRATION_NOT_PORTABLE`, or
 *   `FLOTILLA_DATA_NEWER` when the database has tables of a newer platform; `FLOTILLA_MIGRATION_FAILED`
 *   when an embedded one has a prepared transaction, whose statements know the current tables.
 */
export async function checkMigrations(
	database: Database,
	plan: MigrationPlan,
	crypto: Cryptography,
): Promise<readonly PendingMigration[]> {
	const target = { database, plan, steps: stepsOfPlan(database, plan, crypto) };
	const pending = await pendingSteps(target);
	if (plan.isManagedElsewhere) await checkManagedSchema(database, plan);
	const baselined = await findBaselined(target);
	const isOnServer = database.kind === 'server';
	const summaries = pending.map((step) => ({
		database: database.name,
		name: step.name,
		isCompatible: isCompatibleStep(step),
		...(baselined.includes(step) && { isBaselined: true as const }),
	}));
	const mayChangeTables = (step: Step): boolean =>
		step.owner !== 'flotilla' || !isCompatibleStep(step);
	if (isOnServer || !pending.some(mayChangeTables)) return summaries;
	const [inDoubt] = await database.prepared();
	if (inDoubt === undefined) return summaries;
	const message = `The migrations of '${database.name}' did not run: the transaction ${inDoubt.id} is in doubt. Start the previous version until its coordinator has ended it.`;
	throw new FlotillaError('FLOTILLA_MIGRATION_FAILED', message);
}

async function findBaselined(target: Target): Promise<readonly Step[]> {
	if (target.plan.declaration?.baseline === undefined) return [];
	// In one snapshot, because another process may be migrating.
	return target.database.snapshot(async (session) =>
		baselinedSteps(session, target, (await missing(session, target)) ?? target.steps),
	);
}

/** Runs the pending migrations of one database, like `migrateTogether`. */
export function migrate(
	database: Database,
	plan: MigrationPlan,
	host: MigrationHost,
	options: MigrationWaitOptions = { waitMs: defaultLimits.migrationWaitMs, warn: () => {} },
): Promise<void> {
	return migrateTogether([{ database, plan }], host, options);
}

/**
 * Runs the pending migrations of databases in order. Each database has one transaction, and none commits before the
 * migrations of all have succeeded. On PostgreSQL, a migration with `transaction: false` runs after those before it have
 * committed, one that adds a value to an enum commits before the next, and a database waits only briefly for slower ones.
 * On SQLite, a table rebuild does not share its transaction with a migration that updates or deletes rows.
 *
 * @throws {FlotillaError} The errors of `checkMigrations`, `FLOTILLA_MIGRATION_FAILED`, or a failure of a database.
 *   With `effect: 'none'`, a rejected migration has left all databases unchanged.
 */
export async function migrateTogether(
	plans: readonly { readonly database: Database; readonly plan: MigrationPlan }[],
	{ crypto, clock }: MigrationHost,
	options: MigrationWaitOptions,
): Promise<void> {
	const targets = plans.map(({ database, plan }) => ({
		database,
		plan,
		steps: stepsOfPlan(database, plan, crypto),
	}));
	const waits = new MigrationWaits(clock, options);
	const advance = () => waits.retry(() => applyInTransactions(targets, waits, clock));
	let interruptions = await advance().catch((cause: unknown) => {
		const names = [...waits.committedEarly].map((name) => `'${name}'`).join(', ');
		if (names === '') throw cause;
		throw partlyCommitted(
			cause,
			`The migrations of ${names} have been committed, because later ones were slow.`,
		);
	});
	try {
		for (; interruptions.length > 0; interruptions = await advance()) {
			for (const one of interruptions) {
				if (one !== 'commit') await waits.retry(() => applyOutside(one, waits, clock));
			}
		}
	} catch (cause) {
		throw partlyCommitted(
			cause,
			'Migrations up to one with `transaction: false`, a new enum value or a table rebuild have been committed.',
		);
	}
}

/** Adds what has taken effect to the error of a rejected migration. Other errors stay as they are. */
function partlyCommitted(cause: unknown, effect: string): unknown {
	if (!isFlotillaError(cause, 'FLOTILLA_MIGRATION_FAILED')) return cause;
	const message = `${cause.message} ${effect}`;
	return new FlotillaError('FLOTILLA_MIGRATION_FAILED', message, { cause, effect: 'unknown' });
}

/** Applies the steps of each database up to the first that must run outside of a transaction, and returns those. */
async function applyInTransactions(
	[target, ...rest]: readonly Target[],
	waits: MigrationWaits,
	clock: Clock,
): Promise<readonly Interruption[]> {
	if (target === undefined) return [];
	const { database } = target;
	const applyRest = () => applyInTransactions(rest, waits, clock);
	// Usually there are no pending migrations. Then nothing should be written or locked.
	const pending = await pendingSteps(target);
	if (pending.length === 0) return applyRest();
	const foreignKeys = await planForeignKeys(database, pending);
	let others: Promise<readonly Interruption[]> = Promise.resolve([]);
	const own = database.exclusive(
		async (session) => {
			const next = await applyPending(session, { ...target, foreignKeys }, waits, clock);
			others = applyRest();
			await (database.kind !== 'embedded' && rest.length > 0
				? waits.holdLocks(database, others)
				: others);
			return next;
		},
		{ withoutForeignKeys: !foreignKeys.isEnforced },
	);
	// No migration may still run when this function has failed.
	await own.catch(() => others.catch(() => {}));
	return [...(await own), ...(await others)];
}

/** Applies the steps of one database that fit into the open transaction. */
async function applyPending(
	session: ScriptSession,
	target: Planned,
	waits: MigrationWaits,
	clock: Clock,
): Promise<readonly Interruption[]> {
	const { database, steps, foreignKeys } = target;
	await session.script(`create table if not exists flotilla_migrations (
			owner text not null, name text not null, ordinal bigint not null, checksum text not null,
			applied_at_ms bigint not null, compatible bigint, primary key (owner, name))`);
	// An earlier version created the table without this column.
	if (!(await columnsOf(session, database)).includes('compatible')) {
		await session.script('alter table flotilla_migrations add column compatible bigint');
	}
	const pending = (await missing(session, target)) ?? steps;
	const baselined = await baselinedSteps(session, target, pending);
	const isNew = pending.length === steps.length;
	const { now, next } = schedule(target, {
		pending: pending.filter((step) => !baselined.includes(step)),
		isNew,
	});
	const scripts = await scriptRunner(session, database, { waits, foreignKeys });
	for (const step of isNew ? withoutHistory(now) : now) {
		if (step.sql.trim() !== '') await rejecting(database, step, scripts.run(step));
	}
	await scripts.end();
	await record(session, database, [...baselined, ...now], clock.wallMs());
	return next;
}

/**
 * Selects the steps of one transaction. The platform's steps without a transaction only build indexes, on which no other
 * step depends. They come last, so that they do not divide the transaction. In a new database the tables are empty, and
 * a concurrent build would only wait for the transactions of other services.
 */
function schedule(
	target: Planned,
	{ pending, isNew }: { readonly pending: readonly Step[]; readonly isNew: boolean },
): Schedule {
	const { openSession } = target.database;
	if (target.database.dialect === 'sqlite') return untilOtherForeignKeys(target, pending);
	if (openSession === undefined) return untilNewEnumValue({ now: pending, next: [] });
	const indexes = pending.filter(({ owner, transaction }) => owner === 'flotilla' && !transaction);
	const ordered = isNew
		? pending
		: [...pending.filter((one) => !indexes.includes(one)), ...indexes];
	const step = ordered.find((one) => !one.transaction && !(isNew && indexes.includes(one)));
	if (step === undefined) return untilNewEnumValue({ now: ordered, next: [] });
	const now = ordered.slice(0, ordered.indexOf(step));
	return untilNewEnumValue({ now, next: [{ ...target, step, openSession }] });
}

/** Another process may have run any of the steps since the plan was made. */
function untilOtherForeignKeys(
	{ steps, foreignKeys }: Planned,
	pending: readonly Step[],
): Schedule {
	if (foreignKeys.until === undefined) return { now: pending, next: [] };
	const earlier = steps.slice(0, steps.indexOf(foreignKeys.until));
	return { now: pending.filter((step) => earlier.includes(step)), next: ['commit'] };
}

/** PostgreSQL rejects the use of an enum value in the transaction that adds it. */
function untilNewEnumValue({ now, next }: Schedule): Schedule {
	const count = now.findIndex(addsEnumValue) + 1;
	if (count === 0 || count === now.length) return { now, next };
	return { now: now.slice(0, count), next: ['commit'] };
}

function applyOutside(outside: Outside, waits: MigrationWaits, clock: Clock): Promise<void> {
	const { database, step, openSession } = outside;
	const migration = {
		database,
		openSession,
		name: step.name,
		sql: step.sql,
		schema: step.schema,
		isPending: async () => (await pendingSteps(outside)).includes(step),
		record: () =>
			database.exclusive((session) => record(session, database, [step], clock.wallMs())),
	};
	return rejecting(database, step, runNonTransactional(migration, waits));
}

/**
 * Returns the pending steps, after checking them. Completed ones need no check, because they cannot
 * change.
 */
async function pendingSteps(target: Target): Promise<readonly Step[]> {
	const { database, steps } = target;
	// The table of migrations only gains columns, so the two reads need no common snapshot.
	const pending = (await missing(separateReads(database), target)) ?? steps;
	for (const step of pending) examine(database, step);
	return pending;
}

/**
 * Returns the steps that have not run yet; `undefined` if the table of migrations does not exist.
 */
async function missing(
	session: SqlSession,
	{ database, plan, steps }: Target,
): Promise<readonly Step[] | undefined> {
	const columns = await columnsOf(session, database);
	if (columns.length === 0) return undefined;
	const { rows } = await session.query(
		columns.includes('compatible')
			? sql`select owner, name, checksum, compatible from flotilla_migrations order by ordinal`
			: sql`select owner, name, checksum, 0 as compatible from flotilla_migrations order by ordinal`,
	);
	const recorded = rows.map((row): SqlRow => ({ ...row, owner: presentOwner(row, steps) }));
	// The migrations of a feature that the service no longer uses stay recorded, and are not compared.
	for (const owner of new Set<Owner>(['flotilla', 'service', ...steps.map((step) => step.owner)])) {
		if (owner === 'service' && plan.isManagedElsewhere) continue;
		const applied = recorded.filter((row) => row.owner === owner);
		const wanted = steps.filter((step) => step.owner === owner);
		for (const [index, row] of applied.entries()) {
			// Each feature has its own list, so a new migration of the platform may stand between old ones.
			const step =
				owner === 'service' ? wanted[index] : wanted.find(({ name }) => name === row.name);
			// A newer version or an unused feature has run this migration, which is compatible with this version.
			if (step === undefined && row.compatible === 1) continue;
			rejectChanged(database, owner, row.name, row.checksum, step);
		}
	}
	const known = new Set(recorded.map((row) => `${row.owner}/${row.name}`));
	return steps.filter((step) => !known.has(`${step.owner}/${step.name}`));
}

/** Earlier releases recorded some migrations under another owner. Their rows stay as they are, for a rollback. */
function presentOwner({ owner, name, checksum }: SqlRow, steps: readonly Step[]): string {
	if (name === 'flotilla-sessions-0001') return 'flotilla';
	if (owner !== 'flotilla') return String(owner);
	// The features of an app shared the platform's list.
	const same = steps.find(
		(step) => step.owner !== 'service' && step.name === name && step.checksum === checksum,
	);
	return same?.owner ?? owner;
}

/** Returns the columns of the table of migrations; empty if the table does not exist. */
async function columnsOf(session: SqlSession, database: Database): Promise<readonly unknown[]> {
	const { rows } = await session.query(
		database.dialect === 'sqlite'
			? sql`select name from pragma_table_info('flotilla_migrations')`
			: sql`select attname::text as name from pg_attribute
				where attrelid = to_regclass('flotilla_migrations') and attnum > 0`,
	);
	return rows.map(({ name }) => name);
}

function rejectChanged(
	database: Database,
	owner: Owner,
	name: unknown,
	checksum: unknown,
	wanted: Step | undefined,
): void {
	const isSame = wanted?.checksum === checksum || wanted?.formerChecksums.includes(checksum);
	if (wanted?.name === name && isSame) return;
	const mark = Object.values(blockingMarks).find((one) => one.name === name);
	if (mark !== undefined)
		throw new FlotillaError(
			'FLOTILLA_DATA_MISMATCH',
			`The database '${database.name}' ${mark.problem}.`,
		);
	if (owner === 'flotilla' && wanted === undefined) {
		const message = `The database '${database.name}' has tables of a newer version ('${name}').`;
		throw new FlotillaError('FLOTILLA_DATA_NEWER', message);
	}
	const what =
		wanted === undefined
			? 'has run but is missing now; perhaps a newer version has run here, and this one cannot live with the change'
			: wanted.name === name
				? 'has run and was edited since'
				: `has run where '${wanted.name}' stands now`;
	throw new FlotillaError(
		'FLOTILLA_MIGRATION_CHANGED',
		`The migration '${name}' of '${database.name}' ${what}.`,
	);
}

/** Names the migration in the error of its SQL. */
async function rejecting(database: Database, step: Step, running: Promise<void>): Promise<void> {
	try {
		await running;
	} catch (cause) {
		if (!isRejection(cause)) throw cause;
		const message = `The migration '${step.name}' of '${database.name}' was rejected: ${cause.message}${remedyFor(cause, step)}`;
		throw new FlotillaError('FLOTILLA_MIGRATION_FAILED', message, { cause });
	}
}

function remedyFor({ message }: FlotillaError, { owner }: Step): string {
	if (owner === 'service' && /already exists/.test(message))
		return ' If the database had this schema before the service, set `database.baseline`.';
	if (!/extension ".*" is not available/.test(message)) return '';
	return ' For PGlite, list it in `database.extensions` of the service.';
}

const recordRows = rowSource({
	owner: 'text',
	name: 'text',
	place: 'bigint',
	checksum: 'text',
	compatible: 'bigint',
});

async function record(
	session: SqlSession,
	{ dialect }: Database,
	steps: readonly Step[],
	nowMs: number,
): Promise<void> {
	if (steps.length === 0) return;
	const rows = [...Map.groupBy(steps, ({ owner }) => owner)].flatMap(([owner, own]) =>
		own.map((step, place) => ({
			owner,
			name: step.name,
			place,
			checksum: step.checksum,
			compatible: Number(isCompatibleStep(step)),
		})),
	);
	// The place in the plan would not do: it moves back when the service stops using a feature.
	const next = sql`select coalesce(max(ordinal) + 1, 0) from flotilla_migrations where owner = batch.owner`;
	await session.query(sql`
		insert into flotilla_migrations (owner, name, ordinal, checksum, applied_at_ms, compatible)
		select owner, name, (${next}) + place, checksum, cast(${nowMs} as bigint), compatible
		from ${recordRows(rows, dialect)}`);
}

/** Whether the SQL is wrong. A full disk or a lost connection is not the fault of the migration. */
function isRejection(error: unknown): error is FlotillaError {
	return (
		isFlotillaError(error, 'FLOTILLA_DATABASE_STATEMENT') ||
		isFlotillaError(error, 'FLOTILLA_DATABASE_CONSTRAINT')
	);
}

import { hex } from '../context/hex.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { Clock } from '../host/clock.ts';
import type { Cryptography } from '../host/cryptography.ts';
import type {
	Database,
	DatabaseDeclaration,
	ScriptSession,
	SqlRow,
	SqlSession,
} from '../host/database.ts';
import { defaultLimits } from '../limits.ts';
import { incompatibleStatement } from './compatible-sql.ts';
import type { Migration } from './migration.ts';
import { type MigrationWaitOptions, MigrationWaits } from './migration-waits.ts';
import { runNonTransactional, unrepeatableStatement } from './non-transactional.ts';
import { portabilityProblem, transactionStatement, withoutConcurrently } from './portable-sql.ts';
import { inSchema, schemaOf, toleratingSchema } from './service-schema.ts';
import { sql } from './sql.ts';

/** The owner of a migration: the platform with its built-in features, the service, or a user's feature. */
type Owner = 'flotilla' | 'service' | `feature:${string}`;

interface Step {
	readonly owner: Owner;
	readonly name: string;
	readonly sql: string;
	readonly checksum: string;
	/** Whether one text serves both dialects. */
	readonly portable: boolean;
	/**
	 * Whether the migration declares itself compatible with older versions; `undefined` if it does
	 * not say.
	 */
	readonly compatible: boolean | undefined;
	readonly transaction: boolean;
	/** The schema of its tables on PostgreSQL, unless that is the platform's. */
	readonly schema?: string | undefined;
}

interface Target {
	readonly database: Database;
	readonly steps: readonly Step[];
}

/** A step that must run outside of a transaction before its database can continue. */
interface Interruption extends Target {
	readonly step: Step;
	readonly openSession: NonNullable<Database['openSession']>;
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
}

export interface MigrationPlan {
	readonly platform: readonly Migration[];
	readonly service: readonly Migration[];
	/** The option `database` of the service. */
	readonly declaration?: DatabaseDeclaration | undefined;
	/** The optional features that the service uses. They are migrated after the platform, and before the service. */
	readonly features?: readonly {
		readonly name: string;
		readonly migrations?: readonly Migration[];
	}[];
}

/**
 * Compares a database with its migrations without changing anything. Returns the pending ones.
 *
 * @throws {FlotillaError} `FLOTILLA_MIGRATION_CHANGED`, `FLOTILLA_MIGRATION_NOT_PORTABLE`, or
 *   `FLOTILLA_DATA_NEWER` when the database has tables of a newer platform; `FLOTILLA_MIGRATION_FAILED`
 *   when an embedded one has a prepared transaction, whose statements know the present tables.
 */
export async function checkMigrations(
	database: Database,
	plan: MigrationPlan,
	crypto: Cryptography,
): Promise<readonly PendingMigration[]> {
	const pending = await pendingSteps(database, stepsOfPlan(database, plan, crypto));
	const isOnServer = database.shared && database.nowMs === undefined;
	const summaries = pending.map((step) => ({
		database: database.name,
		name: step.name,
		isCompatible: isCompatibleStep(step),
	}));
	if (isOnServer || !pending.some(({ owner }) => owner !== 'flotilla')) return summaries;
	const [inDoubt] = await database.prepared();
	if (inDoubt === undefined) return summaries;
	const message = `The migrations of '${database.name}' did not run: the transaction ${inDoubt.id} is in doubt. Start the previous version until its coordinator has ended it.`;
	throw new FlotillaError('FLOTILLA_MIGRATION_FAILED', message);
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
 * committed.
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
		steps: stepsOfPlan(database, plan, crypto),
	}));
	const waits = new MigrationWaits(clock, options);
	const advance = () => waits.retry(() => applyInTransactions(targets, waits, clock));
	let interruptions = await advance();
	try {
		for (; interruptions.length > 0; interruptions = await advance()) {
			for (const one of interruptions) await waits.retry(() => applyOutside(one, waits, clock));
		}
	} catch (cause) {
		if (!isFlotillaError(cause, 'FLOTILLA_MIGRATION_FAILED')) throw cause;
		const message = `${cause.message} Migrations up to one with \`transaction: false\` have been committed.`;
		throw new FlotillaError('FLOTILLA_MIGRATION_FAILED', message, { cause, effect: 'unknown' });
	}
}

/** Applies the steps of each database up to the first that must run outside of a transaction, and returns those. */
async function applyInTransactions(
	[target, ...rest]: readonly Target[],
	waits: MigrationWaits,
	clock: Clock,
): Promise<readonly Interruption[]> {
	if (target === undefined) return [];
	const { database, steps } = target;
	const applyRest = () => applyInTransactions(rest, waits, clock);
	// Usually there are no pending migrations. Then nothing should be written or locked.
	if ((await pendingSteps(database, steps)).length === 0) return applyRest();
	return database.exclusive(async (session) => {
		await session.script(`create table if not exists flotilla_migrations (
			owner text not null, name text not null, ordinal bigint not null, checksum text not null,
			applied_at_ms bigint not null, compatible bigint, primary key (owner, name))`);
		// An earlier version created the table without this column.
		if (!(await columnsOf(session, database)).includes('compatible')) {
			await session.script('alter table flotilla_migrations add column compatible bigint');
		}
		const { now, next } = schedule(target, (await missing(session, database, steps)) ?? steps);
		for (const step of now) {
			const nowMs = clock.wallMs();
			await rejecting(database, step, runScript(session, { database, step }, waits));
			await record(session, step, nowMs);
		}
		return [...next, ...(await applyRest())];
	});
}

/**
 * Selects the steps of one transaction. The platform's steps without a transaction only build indexes, on which no other
 * step depends. They come last, so that they do not divide the transaction. In a new database the tables are empty, and
 * a concurrent build would only wait for the transactions of other services.
 */
function schedule(
	target: Target,
	pending: readonly Step[],
): { readonly now: readonly Step[]; readonly next: readonly Interruption[] } {
	const { openSession } = target.database;
	if (openSession === undefined) return { now: pending, next: [] };
	const isNew = pending.length === target.steps.length;
	const indexes = pending.filter(({ owner, transaction }) => owner === 'flotilla' && !transaction);
	const ordered = isNew
		? pending
		: [...pending.filter((one) => !indexes.includes(one)), ...indexes];
	const step = ordered.find((one) => !one.transaction && !(isNew && indexes.includes(one)));
	if (step === undefined) return { now: ordered, next: [] };
	return { now: ordered.slice(0, ordered.indexOf(step)), next: [{ ...target, step, openSession }] };
}

async function runScript(
	session: ScriptSession,
	{ database, step }: { readonly database: Database; readonly step: Step },
	waits: MigrationWaits,
): Promise<void> {
	const run = () => session.script(withoutConcurrently(step.sql));
	if (database.dialect !== 'postgres') return run();
	const { rows } = await session.query(
		sql`select pg_backend_pid() as pid, set_config('lock_timeout', ${waits.briefTimeoutMs}, true)`,
	);
	const watched = () =>
		waits.watch({ database, migration: step.name, pid: Number(rows[0]?.pid) }, run);
	await (step.schema === undefined ? watched() : inSchema(session, step.schema, watched));
}

function applyOutside(
	{ database, steps, step, openSession }: Interruption,
	waits: MigrationWaits,
	clock: Clock,
): Promise<void> {
	const migration = {
		database,
		openSession,
		name: step.name,
		sql: step.sql,
		schema: step.schema,
		isPending: async () => (await pendingSteps(database, steps)).includes(step),
		record: () => database.exclusive((session) => record(session, step, clock.wallMs())),
	};
	return rejecting(database, step, runNonTransactional(migration, waits));
}

function stepsOfPlan(database: Database, plan: MigrationPlan, crypto: Cryptography): Step[] {
	return [
		...stepsOf('flotilla', plan.platform, database, crypto),
		...(plan.features ?? []).flatMap(({ name, migrations = [] }) => {
			const isBuiltIn = migrations.every((one) => one.name.startsWith('flotilla-'));
			return stepsOf(isBuiltIn ? 'flotilla' : `feature:${name}`, migrations, database, crypto);
		}),
		...stepsOf('service', plan.service, database, crypto).map((step) =>
			asDeclared(step, plan.declaration),
		),
	];
}

function asDeclared(step: Step, declaration: DatabaseDeclaration = {}): Step {
	const { dialect = 'portable' } = declaration;
	if (dialect === 'portable') return step;
	const schema = schemaOf(declaration);
	const sql = schema === undefined ? step.sql : toleratingSchema(step.sql, schema);
	return { ...step, sql, schema, portable: false };
}

function stepsOf(
	owner: Owner,
	migrations: readonly Migration[],
	database: Database,
	crypto: Cryptography,
): Step[] {
	const seen = new Set<string>();
	return migrations.map(({ name, sql: text, compatible, transaction = true }) => {
		if (seen.has(name)) {
			const message = `The migration '${name}' of '${database.name}' exists twice.`;
			throw new FlotillaError('FLOTILLA_MIGRATION_CHANGED', message);
		}
		seen.add(name);
		const chosen = typeof text === 'string' ? text : text[database.dialect];
		// Editors and git may change line ends.
		const sql = chosen.replaceAll('\r\n', '\n');
		const checksum = hex(crypto.digest(sql));
		const portable = typeof text === 'string';
		return { owner, name, sql, checksum, portable, compatible, transaction };
	});
}

/**
 * Returns the pending steps, after checking them. Completed ones need no check, because they cannot
 * change.
 */
async function pendingSteps(database: Database, steps: readonly Step[]): Promise<readonly Step[]> {
	const pending =
		(await database.snapshot((session) => missing(session, database, steps))) ?? steps;
	for (const step of pending) examine(database, step);
	return pending;
}

function examine(database: Database, step: Step): void {
	const { name, sql, portable, compatible, transaction } = step;
	const subject = `The migration '${name}' of '${database.name}'`;
	const problem = portable
		? portabilityProblem(transaction ? sql : withoutConcurrently(sql))
		: undefined;
	if (problem !== undefined) {
		const otherwise =
			step.owner === 'service'
				? " A service that needs one engine declares it: `database: { dialect: 'postgres' }`."
				: '';
		const message = `${subject}: ${problem}.${otherwise}`;
		throw new FlotillaError('FLOTILLA_MIGRATION_NOT_PORTABLE', message);
	}
	const statement = transactionStatement(sql);
	if (statement !== undefined) {
		const message = `${subject} was rejected: '${statement}' would end the transaction it runs in.`;
		throw new FlotillaError('FLOTILLA_MIGRATION_FAILED', message);
	}
	if (transaction && withoutConcurrently(sql) !== sql) {
		const message = `${subject} was rejected: 'concurrently' cannot run in a transaction. Add \`transaction: false\`.`;
		throw new FlotillaError('FLOTILLA_MIGRATION_FAILED', message);
	}
	const unrepeatable = transaction ? undefined : unrepeatableStatement(sql);
	if (unrepeatable !== undefined) {
		const message = `${subject} was rejected: without a transaction it runs again after a crash, and '${unrepeatable.slice(0, 200)}' would then fail. Write 'if not exists NAME' or 'if exists NAME'.`;
		throw new FlotillaError('FLOTILLA_MIGRATION_FAILED', message);
	}
	const change = compatible ? incompatibleStatement(sql) : undefined;
	if (change !== undefined) {
		const message = `${subject} was rejected: it says \`compatible: true\`, but '${change.slice(0, 200)}' is not an addition that every running version can tolerate.`;
		throw new FlotillaError('FLOTILLA_MIGRATION_FAILED', message);
	}
}

/**
 * Returns the steps that have not run yet; `undefined` if the table of migrations does not exist.
 */
async function missing(
	session: SqlSession,
	database: Database,
	steps: readonly Step[],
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
	if (wanted?.name === name && wanted?.checksum === checksum) return;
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
		const message = `The migration '${step.name}' of '${database.name}' was rejected: ${cause.message}`;
		throw new FlotillaError('FLOTILLA_MIGRATION_FAILED', message, { cause });
	}
}

async function record(session: SqlSession, step: Step, nowMs: number): Promise<void> {
	// The place in the plan would not do: it moves back when the service stops using a feature.
	const ordinal = sql`select coalesce(max(ordinal) + 1, 0) from flotilla_migrations where owner = ${step.owner}`;
	await session.query(sql`
		insert into flotilla_migrations (owner, name, ordinal, checksum, applied_at_ms, compatible)
		values (${step.owner}, ${step.name}, (${ordinal}), ${step.checksum}, ${nowMs},
			${isCompatibleStep(step) ? 1 : 0})`);
}

function isCompatibleStep(step: Step): boolean {
	return step.compatible ?? incompatibleStatement(step.sql) === undefined;
}

/** Whether the SQL is wrong. A full disk or a lost connection is not the fault of the migration. */
function isRejection(error: unknown): error is FlotillaError {
	return (
		isFlotillaError(error, 'FLOTILLA_DATABASE_STATEMENT') ||
		isFlotillaError(error, 'FLOTILLA_DATABASE_CONSTRAINT')
	);
}

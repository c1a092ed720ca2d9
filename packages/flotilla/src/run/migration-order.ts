// The services of one database may use each other's tables. Each has its own connection, so a migration sees only those of the
// others that have committed.
import type { PendingMigration } from '../database/migrations/migrate.ts';
import type { MigrationPlan } from '../database/migrations/migration-steps.ts';
import { schemaOf } from '../database/migrations/service-schema.ts';
import { sql } from '../database/statements/sql.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { Database } from '../host/database.ts';
import { runLimits } from './limits.ts';

/** The database of a service, and its migrations. */
export interface PlannedDatabase {
	readonly database: Database;
	readonly plan: MigrationPlan;
}

/** A migration of a service. */
export type MigrationPlace = Pick<PendingMigration, 'database' | 'name'>;

/** How a restore differs from other runs of migrations. */
export interface OrderOptions {
	/** The order in which the migrations have run elsewhere. Services in one database follow it. */
	readonly history?: readonly MigrationPlace[];
	/** The most databases on servers that commit together. Default: `runLimits.migratedTogether`. */
	readonly togetherMax?: number;
}

export interface OrderParts extends OrderOptions {
	check(plans: readonly PlannedDatabase[]): Promise<readonly PendingMigration[]>;
	/** Commits the migrations of all plans, or none. */
	migrate(plans: readonly PlannedDatabase[]): Promise<void>;
	/** The names of the services, in the order in which a start migrates them. */
	readonly listed: readonly string[];
}

/** A service that takes turns, and the number of its migrations that have run. */
interface Participant extends PlannedDatabase {
	done: number;
}

/** Returns the groups of services that are in one database of a server, and of which one declares PostgreSQL. */
export async function neighboursAmong<T extends PlannedDatabase>(
	plans: readonly T[],
): Promise<readonly (readonly T[])[]> {
	const mayRefer = (group: readonly T[]): boolean =>
		group.length > 1 && group.some(({ plan }) => plan.declaration?.dialect === 'postgres');
	const onServer = plans.filter(
		({ database: { kind, dialect, isSingleSession } }) =>
			kind === 'server' && dialect === 'postgres' && !isSingleSession,
	);
	if (!mayRefer(onServer)) return [];
	const query = sql`select concat_ws('/', extract(epoch from pg_postmaster_start_time()), current_database()) as id`;
	const ids = new Map<T, unknown>();
	for (const one of onServer)
		ids.set(one, (await one.database.snapshot((session) => session.query(query))).rows[0]?.id);
	return [...Map.groupBy(onServer, (one) => ids.get(one)).values()].filter(mayRefer);
}

/** Migrates the independent services together, and then the others in turn. */
export async function migrateInOrder(
	plans: readonly PlannedDatabase[],
	parts: OrderParts,
): Promise<void> {
	const participants = await participantsAmong(plans, parts);
	const independent = plans.filter(
		(one) => !participants.some(({ database }) => database === one.database),
	);
	const [first = [], ...later] = await batchesOf(independent, parts);
	await parts.migrate(first);
	for (const batch of later)
		await parts.migrate(batch).catch((cause: unknown) => {
			throw afterCommits(cause, 'The migrations of so many services commit in batches');
		});
	try {
		if (parts.history !== undefined) await replay(participants, parts);
		await takeTurns(participants, parts);
	} catch (cause) {
		const names = participants.map(({ database }) => `'${database.name}'`).join(', ');
		throw afterCommits(cause, `The migrations of ${names} commit in turn`);
	}
}

function afterCommits(cause: unknown, reason: string): unknown {
	if (!isFlotillaError(cause, 'FLOTILLA_MIGRATION_FAILED')) return cause;
	const message = `${cause.message} ${reason}, so others may have been committed.`;
	return new FlotillaError('FLOTILLA_MIGRATION_FAILED', message, { cause, effect: 'unknown' });
}

/** Each outdated database on a server holds a connection until its batch commits. */
async function batchesOf(
	plans: readonly PlannedDatabase[],
	{ check, togetherMax = runLimits.migratedTogether }: OrderParts,
): Promise<readonly (readonly PlannedDatabase[])[]> {
	if (plans.length <= togetherMax) return [plans];
	const holding: PlannedDatabase[] = [];
	for (const one of plans)
		if (one.database.kind === 'server' && (await check([one])).length > 0) holding.push(one);
	const later = holding.slice(togetherMax);
	const batches = [plans.filter((one) => !later.includes(one))];
	while (later.length > 0) batches.push(later.splice(0, togetherMax));
	return batches;
}

async function participantsAmong(
	plans: readonly PlannedDatabase[],
	{ check, listed }: OrderParts,
): Promise<readonly Participant[]> {
	const participants: Participant[] = [];
	for (const group of await neighboursAmong(plans)) {
		const outdated: Participant[] = [];
		for (const one of group) {
			const pending = await check([one]);
			const done = one.plan.service.findIndex(({ name }) =>
				pending.some((step) => step.name === name),
			);
			if (done !== -1) outdated.push({ ...one, done });
		}
		participants.push(
			...outdated.filter((one) => outdated.some((other) => other !== one && areLinked(one, other))),
		);
	}
	const placeOf = ({ database }: Participant): number => listed.indexOf(database.name);
	return participants.toSorted((left, right) => placeOf(left) - placeOf(right));
}

/** Any schema can be named in a migration. New services have no running version for which their commits must be one. */
function areLinked(left: Participant, right: Participant): boolean {
	const sees = ({ plan: { declaration } }: Participant, { plan }: Participant): boolean => {
		const schema = schemaOf(plan.declaration);
		return (
			schema !== undefined &&
			[schemaOf(declaration), ...(declaration?.searchPath ?? [])].includes(schema)
		);
	};
	return sees(left, right) || sees(right, left) || (left.done === 0 && right.done === 0);
}

/** The clocks of the history may have differed, so `takeTurns` completes what this leaves. */
async function replay(participants: readonly Participant[], parts: OrderParts): Promise<void> {
	// The platform's migrations come first, because they include the marks of a restore.
	for (const one of participants) await attempt(one, one.done, parts);
	const history = (parts.history ?? []).filter(({ database }) =>
		participants.some((one) => one.database.name === database),
	);
	for (const [at, { database, name }] of history.entries()) {
		if (history[at + 1]?.database === database) continue;
		const one = participants.find((one) => one.database.name === database) as Participant;
		const count = one.plan.service.findIndex((step) => step.name === name) + 1;
		if (count > one.done) await attempt(one, count, parts);
	}
}

/** A service whose migrations are rejected tries again after the others. Only services that block each other go step by step. */
async function takeTurns(participants: readonly Participant[], parts: OrderParts): Promise<void> {
	const isWaiting = ({ done, plan }: Participant): boolean => done < plan.service.length;
	const progress = (): number => participants.reduce((sum, { done }) => sum + done, 0);
	while (participants.some(isWaiting)) {
		const [waiting, before] = [participants.filter(isWaiting), progress()];
		const rejections: FlotillaError[] = [];
		for (const one of waiting) {
			const rejection = await attempt(one, one.plan.service.length, parts);
			if (rejection !== undefined) rejections.push(rejection);
		}
		if (rejections.length > 1 && progress() === before) {
			for (const one of waiting) await attempt(one, one.done + 1, parts);
		}
		if (progress() === before) throw together(rejections);
	}
}

/** Runs the migrations of a service up to a number of them. Returns the error if the server rejects their SQL. */
async function attempt(
	one: Participant,
	wanted: number,
	{ migrate }: OrderParts,
): Promise<FlotillaError | undefined> {
	const { service, declaration } = one.plan;
	const count = Math.max(
		wanted,
		service.findIndex(({ name }) => name === declaration?.baseline) + 1,
	);
	try {
		await migrate([
			{ database: one.database, plan: { ...one.plan, service: service.slice(0, count) } },
		]);
	} catch (error) {
		if (isRejection(error)) return error;
		// Another process is ahead.
		if (!isFlotillaError(error, 'FLOTILLA_MIGRATION_CHANGED') || count === service.length)
			throw error;
	}
	one.done = count;
	return undefined;
}

function isRejection(error: unknown): error is FlotillaError {
	if (!isFlotillaError(error, 'FLOTILLA_MIGRATION_FAILED')) return false;
	const { cause } = error;
	return (
		isFlotillaError(cause, 'FLOTILLA_DATABASE_STATEMENT') ||
		isFlotillaError(cause, 'FLOTILLA_DATABASE_CONSTRAINT') ||
		isRejection(cause)
	);
}

/** Any of the rejections may be the cause of the others. */
function together(rejections: readonly FlotillaError[]): FlotillaError {
	const message = rejections.map(({ message }) => message).join(' ');
	return new FlotillaError('FLOTILLA_MIGRATION_FAILED', message, { cause: rejections[0] });
}

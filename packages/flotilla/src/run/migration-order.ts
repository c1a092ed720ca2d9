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
		({ database: { kind, dialect } }) => kind === 'server' && dialect === 'postgres',
	);
	if (!mayRefer(onServer)) return [];
	const query = sql`select concat_ws('/', extract(epoch from pg_postmaster_start_time()), current_database()) as id`;
	const ids = new Map<T, unknown>();
	for (const one of onServer) {
		const { database } = one;
		// Two of PGlite may have started at the same time.
		if (database.isSingleSession) ids.set(one, database.hostedBy ?? database.name);
		else ids.set(one, (await database.snapshot((session) => session.query(query))).rows[0]?.id);
	}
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
		// These may lack migrations of the platform.
		for (const one of participants) if (!isWaiting(one)) await parts.migrate([one]);
		await takeTurns(participants, parts);
	} catch (cause) {
		const names = participants.map(({ database }) => `'${database.name}'`).join(', ');
		throw afterCommits(cause, `The migrations of ${names} commit in turn`);
	}
}

/**
 * Migrates services that share tables at a start.
 *
 * @param isPartial Whether other processes migrate some of those services, and may wait for a step of these.
 */
export async function migrateInTurn(
	plans: readonly PlannedDatabase[],
	parts: Pick<OrderParts, 'check' | 'migrate'> & { readonly isPartial: boolean },
): Promise<void> {
	const participants: Participant[] = [];
	for (const one of plans) participants.push(participantOf(one, await parts.check([one])));
	for (const one of participants) if (!isWaiting(one)) await parts.migrate([one]);
	await takeTurns(participants, parts);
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
		const all: Participant[] = [];
		for (const one of group) all.push(participantOf(one, await check([one])));
		const outdated = all.filter(isWaiting);
		participants.push(
			...all.filter(
				(one) =>
					// One session cannot hold two transactions.
					one.database.isSingleSession ||
					(isWaiting(one) && outdated.some((other) => other !== one && areLinked(one, other))),
			),
		);
	}
	const placeOf = ({ database }: Participant): number => listed.indexOf(database.name);
	return participants.toSorted((left, right) => placeOf(left) - placeOf(right));
}

function participantOf(one: PlannedDatabase, pending: readonly PendingMigration[]): Participant {
	const { service } = one.plan;
	const done = service.findIndex(({ name }) => pending.some((step) => step.name === name));
	return { ...one, done: done === -1 ? service.length : done };
}

function isWaiting({ done, plan }: Participant): boolean {
	return done < plan.service.length;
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
async function takeTurns(
	participants: readonly Participant[],
	parts: Pick<OrderParts, 'migrate'> & { readonly isPartial?: boolean },
): Promise<void> {
	const progress = (): number => participants.reduce((sum, { done }) => sum + done, 0);
	while (participants.some(isWaiting)) {
		const [waiting, before] = [participants.filter(isWaiting), progress()];
		const rejections: FlotillaError[] = [];
		for (const one of waiting) {
			const rejection = await attempt(one, one.plan.service.length, parts);
			if (rejection !== undefined) rejections.push(rejection);
		}
		if ((rejections.length > 1 || parts.isPartial) && progress() === before) {
			for (const one of waiting) await attempt(one, one.done + 1, parts);
		}
		if (progress() === before) throw together(rejections);
	}
}

/** Runs the migrations of a service up to a number of them. Returns the error if the server rejects their SQL. */
async function attempt(
	one: Participant,
	wanted: number,
	{ migrate }: Pick<OrderParts, 'migrate'>,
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

/** Whether the server has rejected the SQL of a migration. */
export function isRejection(error: unknown): error is FlotillaError {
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
	if (rejections.length === 1) return rejections[0] as FlotillaError;
	const message = rejections.map(({ message }) => message).join(' ');
	return new FlotillaError('FLOTILLA_MIGRATION_FAILED', message, { cause: rejections[0] });
}

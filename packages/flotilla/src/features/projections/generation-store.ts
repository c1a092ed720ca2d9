import { sharedNow } from '../../database/clocks/shared-clock.ts';
import { singleStatement } from '../../database/session/single-statement.ts';
import { type Sql, sql } from '../../database/statements/sql.ts';
import type { Clock } from '../../host/clock.ts';
import type { Database, ScriptSession, SqlRow, SqlSession } from '../../host/database.ts';
import type { Projection } from './definition.ts';
import {
	type Cursors,
	type Failure,
	type Generation,
	maintained,
	mayReplace,
	unneeded,
	type Version,
} from './generations.ts';
import { throwInvalidProjection } from './invalid-projection.ts';
import { projectionLimits } from './limits.ts';
import { structureOf, withLastingAddresses } from './stored-definition.ts';
import { type GenerationId, storedName } from './table-names.ts';

/** The generations of the projections in the database of one service. */
export class GenerationStore {
	readonly database: Database;
	readonly #clock: Clock;

	constructor(database: Database, clock: Clock) {
		this.database = database;
		this.#clock = clock;
	}

	/**
	 * Creates the tables of the versions that have none, or only those from before an upcaster.
	 *
	 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`: a projection has changed, but not its version.
	 */
	async open(projections: readonly Projection[]): Promise<void> {
		// Usually nothing is missing, and nothing should be locked.
		const known = await this.list();
		if (known.some(hasVersionedAddresses) || withoutTables(projections, known).length > 0) {
			await this.database.exclusive(async (session) => {
				await this.#respell(session);
				const missing = withoutTables(projections, await this.list(session));
				for (const projection of missing) await this.#create(session, projection);
			});
		}
	}

	/** Begins another generation beside the live one. It replaces one that is still building. */
	rebuild(projection: Projection): Promise<GenerationId> {
		return this.database.exclusive(async (session) => {
			await this.#retire(session, sql`${rowsOf(projection)} and state = 'building'`);
			return this.#create(session, projection);
		});
	}

	/**
	 * Replaces a generation that has applied events which a log has lost. A live one serves queries until the next is built.
	 *
	 * @returns Whether it was stored as given. Otherwise only the memory of this process was ahead of the log.
	 */
	replaceLost(projection: Projection, generation: Generation, source: string): Promise<boolean> {
		const marks = JSON.stringify({ ...generation.marks, [source]: 'lost' });
		return this.database.exclusive(async (session) => {
			const { changes } = await session.query(sql`
				update flotilla_views set marks = ${marks}, error = null, attempts = 0, has_failed = 0
				where ${isUnmoved(generation)}`);
			if (changes === 0) return false;
			await this.#retire(session, sql`${rowOf(generation)} and state = 'building'`);
			const own = maintained(await this.list(session), projection);
			if (own.every(({ state }) => state === 'live')) await this.#create(session, projection);
			return true;
		});
	}

	/** Lists all generations, the oldest of each projection first. */
	async list(session?: SqlSession): Promise<readonly Generation[]> {
		if (session === undefined) {
			return singleStatement(this.database, 'snapshot', (own) => this.list(own));
		}
		const { rows } = await session.query(sql`
			select name, version, number, state, definition, cursors, marks, positions_read, error, attempts, has_failed,
				created_at_ms
			from flotilla_views order by name, number`);
		return rows.map(toGeneration);
	}

	/**
	 * Moves the cursors and applies the events between, in one transaction. The cursors must still be those of
	 * `generation`: that fences off a process that has lost its lease, and a batch whose commit seemed to fail.
	 *
	 * @returns Whether they were.
	 */
	advance(
		generation: Generation,
		{ cursors, marks, positionsRead }: Pick<Generation, 'cursors' | 'marks' | 'positionsRead'>,
		apply: (session: SqlSession) => Promise<void>,
	): Promise<boolean> {
		const move = sql`
			update flotilla_views
			set cursors = ${JSON.stringify(cursors)}, marks = ${JSON.stringify(marks)}, positions_read = ${positionsRead}
			where ${isUnmoved(generation)}`;
		// The lock on this row puts all writers of the tables in one order.
		return this.database.transaction(async (session) => {
			const { changes } = await session.query(move);
			if (changes > 0) await apply(session);
			return changes > 0;
		}, 'read-committed');
	}

	/**
	 * Makes queries read a generation, unless the one that it replaces is ahead: a projection never goes back.
	 *
	 * @returns Whether it has switched.
	 */
	switchTo(next: Generation): Promise<boolean> {
		const { projection: name, version, definition, number } = next;
		const code = { name, version, definition };
		return this.database.transaction(async (session) => {
			await this.#claim(session, code);
			const own = maintained(await this.list(session), code);
			const built = own.find((one) => one.number === number && one.state === 'building');
			if (!built || !own.every((one) => mayReplace(built, one))) return false;
			// Other versions keep their tables while their processes run.
			await this.#retire(session, sql`${rowsOf(code)} and state = 'live'`);
			await session.query(sql`update flotilla_views set state = 'live' where ${rowOf(next)}`);
			return true;
		}, 'read-committed');
	}

	/** Records the failure of a generation, or its end. */
	async report(generation: GenerationId, { error, attempts, hasFailed }: Failure): Promise<void> {
		await singleStatement(this.database, 'transaction', (session) =>
			session.query(sql`
				update flotilla_views set error = ${error}, attempts = ${attempts}, has_failed = ${hasFailed ? 1 : 0}
				where ${rowOf(generation)}`),
		);
	}

	/** Resets the attempts of a generation. Its error stays until the next attempt succeeds. */
	async retry(generation: GenerationId): Promise<void> {
		await singleStatement(this.database, 'transaction', (session) =>
			session.query(sql`
				update flotilla_views set attempts = 0, has_failed = 0 where ${rowOf(generation)}`),
		);
	}

	/** Claims the generations of this process, and drops those that no process needs. */
	async sweep(running: readonly Projection[]): Promise<void> {
		const { database } = this;
		await singleStatement(database, 'transaction', (session) =>
			Promise.all(running.map((projection) => this.#claim(session, projection))),
		);
		const find = (session: SqlSession) => this.#disposable(session, running);
		if ((await database.snapshot(find, 'read-committed')).length === 0) return;
		await database.exclusive(async (session) => {
			for (const generation of await find(session)) {
				await session.query(sql`delete from flotilla_views where ${rowOf(generation)}`);
				for (const table of Object.keys(JSON.parse(generation.definition).tables)) {
					await session.script(`drop table if exists ${storedName(generation, table)}`);
				}
			}
		});
		database.purge?.();
	}

	get #now(): Sql {
		return sharedNow(this.database, this.#clock);
	}

	/** This is no migration, because a service may drop its projections only while all their migrations are additions. */
	async #respell(session: SqlSession): Promise<void> {
		for (const generation of (await this.list(session)).filter(hasVersionedAddresses)) {
			const definition = withLastingAddresses(generation.definition);
			await session.query(
				sql`update flotilla_views set definition = ${definition} where ${rowOf(generation)}`,
			);
		}
	}

	async #disposable(session: SqlSession, running: readonly Projection[]): Promise<Generation[]> {
		const { rows } = await session.query(sql`
			select name, number from flotilla_views where used_at_ms <= ${this.#now} - ${projectionLimits.unusedTablesRetentionMs}
				or (state = 'retired' and used_at_ms <= ${this.#now} - ${projectionLimits.replacedTablesRetentionMs})`);
		if (rows.length === 0) return [];
		return unneeded(await this.list(session), running).filter(({ projection, number }) =>
			rows.some((row) => row.name === projection && row.number === number),
		);
	}

	/** Marks the generations of a version as used, which also locks their rows. */
	async #claim(session: SqlSession, code: Version): Promise<void> {
		await session.query(sql`
			update flotilla_views set used_at_ms = ${this.#now}
			where ${rowsOf(code)} and state <> 'retired'`);
	}

	async #retire(session: SqlSession, which: Sql): Promise<void> {
		await session.query(
			sql`update flotilla_views set state = 'retired', used_at_ms = ${this.#now} where ${which}`,
		);
	}

	async #create(session: ScriptSession, projection: Projection): Promise<GenerationId> {
		const { name, version } = projection;
		const { rows } = await session.query(sql`
			insert into flotilla_views (name, version, number, state, definition, created_at_ms, used_at_ms)
			values (${name}, ${version}, (select coalesce(max(number), 0) + 1 from flotilla_views where name = ${name}),
				'building', ${projection.definition}, ${this.#now}, ${this.#now})
			returning number`);
		const generation = { projection: name, version, number: Number(rows[0]?.number) };
		for (const script of creationScripts(projection, generation)) await session.script(script);
		return generation;
	}
}

/** The statements that create the tables of a generation, and their indexes. */
export function creationScripts(
	{ layout }: Projection,
	generation: GenerationId,
): readonly string[] {
	return Object.entries(layout).flatMap(([table, { columns, indexes = [] }]) => {
		const name = storedName(generation, table);
		return [
			`create table ${name} (${columns}\n)`,
			...indexes.map((index, place) => `create index i${place}_${name} on ${name} (${index})`),
		];
	});
}

function withoutTables(
	projections: readonly Projection[],
	all: readonly Generation[],
): Projection[] {
	return projections.filter((projection) => {
		const { name, version, definition } = projection;
		const known = all.find(
			(one) => one.projection === name && one.version === version && one.state !== 'retired',
		);
		if (known !== undefined && structureOf(known.definition) !== structureOf(definition))
			throwInvalidProjection(
				name,
				`its tables or events have changed, so raise its version from ${version}`,
			);
		return maintained(all, projection).length === 0;
	});
}

function hasVersionedAddresses({ definition }: Generation): boolean {
	return withLastingAddresses(definition) !== definition;
}

function isUnmoved(generation: Generation): Sql {
	const { cursors, marks } = generation;
	return sql`${rowOf(generation)} and state <> 'retired'
		and cursors = ${JSON.stringify(cursors)} and marks = ${JSON.stringify(marks)}`;
}

function rowsOf({ name, version, definition }: Version): Sql {
	return sql`name = ${name} and version = ${version} and definition = ${definition}`;
}

function rowOf({ projection, version, number }: GenerationId): Sql {
	return sql`name = ${projection} and version = ${version} and number = ${number}`;
}

function toGeneration(row: SqlRow): Generation {
	return {
		projection: String(row.name),
		version: Number(row.version),
		number: Number(row.number),
		state: row.state as Generation['state'],
		definition: String(row.definition),
		cursors: JSON.parse(String(row.cursors)) as Cursors,
		marks: JSON.parse(String(row.marks)) as Generation['marks'],
		positionsRead: Number(row.positions_read),
		error: row.error === null ? undefined : String(row.error),
		attempts: Number(row.attempts),
		hasFailed: Number(row.has_failed) === 1,
		createdAtMs: Number(row.created_at_ms),
	};
}

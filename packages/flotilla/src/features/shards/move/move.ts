import { sleep } from '../../../call/sleep.ts';
import { isTenant } from '../../../context/principal.ts';
import { sql } from '../../../database/statements/sql.ts';
import { FlotillaError, isFlotillaError } from '../../../errors/flotilla-error.ts';
import type { Database, ScriptSession, SqlSession } from '../../../host/database.ts';
import type { Host } from '../../../host/host.ts';
import { homeShard } from '../../../host/registry.ts';
import type { Service } from '../../../service/service.ts';
import type { Sharding } from '../../../service/sharding.ts';
import { bareMessage } from '../../../transport/error-body.ts';
import { shardLimits } from '../limits.ts';
import { type Move, type MoveState, stateOfMove } from '../model/move-life.ts';
import { misspellingOf, problemsOfTables, type Table, tenantTables } from '../model/table-rules.ts';
import { readTables } from '../store/catalogue.ts';
import {
	advanceGate,
	closeGate,
	gateOf,
	readGate,
	schedulesGate,
	switchGate,
} from '../store/gates.ts';
import { missingGuards } from '../store/guards.ts';
import {
	beginMove,
	endMove,
	readIdentity,
	readMove,
	readPlacement,
	readShards,
	settleMove,
} from '../store/map.ts';
import { checkReferences, handleAsCopies, rejectCachedSequences } from './copies.ts';
import { findDueSchedule } from './due-schedules.ts';
import { countParcels, deleteParcels, pack, unpack } from './parcels.ts';
import type { MoveProgress, MoveStep } from './progress.ts';
import {
	copyEarlierRecords,
	copyRecords,
	copyRows,
	countRows,
	deleteRows,
	type Passage,
	type TenantRows,
} from './tenant-rows.ts';
import { copyWaitingEvents, findFailedEvent, markArrival } from './waiting-events.ts';

/** One sharded service, for a tool. Its processes may be running or not. */
export interface MoveParts {
	readonly service: Service;
	/** Opens its database on a shard, or returns the open one. */
	readonly databaseOf: (shard: number) => Promise<Database>;
	readonly host: Pick<Host, 'clock' | 'random'>;
	readonly onProgress?: ((progress: MoveProgress) => void) | undefined;
}

/**
 * Checks that a tenant can move to a shard, and changes nothing.
 *
 * @throws {FlotillaError} `FLOTILLA_MOVE_REJECTED`
 */
export async function checkMove(parts: MoveParts, tenant: string, to: number): Promise<void> {
	const { name } = parts.service.contract;
	if (!isTenant(tenant)) reject('A tenant has 1 to 255 characters.');
	const home = await parts.databaseOf(homeShard);
	const [shards, unfinished, placement] = await home.snapshot((session) =>
		Promise.all([readShards(session), readMove(session), readPlacement(session, tenant)]),
	);
	if (unfinished !== undefined) rejectUnlessSame(name, unfinished, { tenant, target: to });
	const from = unfinished?.source ?? placement?.shard ?? to;
	for (const shard of new Set([from, to])) {
		const mapped = shards.find((one) => one.shard === shard && one.state !== 'joining');
		const own = mapped && (await (await parts.databaseOf(shard)).snapshot(readIdentity));
		if (own?.homeId === undefined)
			reject(`Shard ${shard} has not joined '${name}'. Start a process for it.`);
		if (own.id !== mapped?.id)
			reject(`The database of '${name}' for shard ${shard} is not the one in the map.`);
	}
	if (unfinished === undefined && from !== to)
		await (await Mover.open(parts, { tenant, source: from, target: to, version: 0 })).check();
}

/**
 * Moves a tenant's rows, records and waiting work to a shard, or finishes that after a crash. It pins a tenant that is new.
 *
 * @returns The shard that it has left; `undefined` if it had no data elsewhere.
 * @throws {FlotillaError} `FLOTILLA_MOVE_REJECTED`: the tenant runs where it was. After any other error, run it again.
 */
export async function moveTenant(
	parts: MoveParts,
	tenant: string,
	to: number,
): Promise<number | undefined> {
	const { clock, random } = parts.host;
	const { name } = parts.service.contract;
	await checkMove(parts, tenant, to);
	const home = await parts.databaseOf(homeShard);
	const endMs = clock.monotonicMs() + shardLimits.scheduleWaitMs;
	for (;;) {
		parts.onProgress?.({ step: 'plan', copiedRows: 0, expectedRows: 0 });
		const move = await home.transaction(
			(session) => beginMove(session, tenant, to),
			'read-committed',
		);
		if (move === undefined) return undefined;
		rejectUnlessSame(name, move, { tenant, target: to });
		const mover = await Mover.open(parts, move);
		const obstacle = await mover.advance();
		if (await mover.end()) return move.source;
		if (obstacle === undefined) continue;
		if ('error' in obstacle) throw obstacle.error;
		if (clock.monotonicMs() > endMs)
			reject(
				`The job ${obstacle.schedule} of '${name}' works for a whole shard, and has not ended. Let it end, or discard it.`,
				temporary,
			);
		await sleep(clock, 1_000 * random.next(), undefined);
	}
}

/**
 * Ends the unfinished move of a service. The tenant stays where it was, unless it has arrived already.
 *
 * @returns `undefined` if there is none.
 */
export async function abortMove(
	parts: MoveParts,
): Promise<(Move & { readonly hasArrived: boolean }) | undefined> {
	const move = await (await parts.databaseOf(homeShard)).snapshot(readMove);
	return move && { ...move, hasArrived: await (await Mover.open(parts, move)).end() };
}

/** SQLite would check the foreign keys after each table. PostgreSQL ignores this option: see `copyRows`. */
const inAnyOrder = { withoutForeignKeys: true };

/** One of the two shards of a move. */
interface Side {
	readonly database: Database;
	readonly all: readonly Table[];
	readonly rows: TenantRows;
}

/** The steps of one move: see `move-life.ts`. Each may be repeated. */
class Mover {
	readonly #parts: MoveParts;
	readonly #move: Move;
	readonly #source: Side;
	readonly #target: Side;
	#copiedRows = 0;
	#expectedRows = 0;

	static async open(parts: MoveParts, move: Move): Promise<Mover> {
		const { service } = parts;
		const sharding = service.sharded as Sharding;
		const sideOf = async (shard: number): Promise<Side> => {
			const database = await parts.databaseOf(shard);
			const { dialect } = database;
			const all = await database.snapshot((session) =>
				readTables(session, dialect, service.database),
			);
			const records = all.find(({ name }) => name === 'flotilla_once') as Table;
			const tables = tenantTables(all, sharding);
			return {
				database,
				all,
				rows: { tenant: move.tenant, dialect, tables, records },
			};
		};
		return new Mover(parts, move, await sideOf(move.source), await sideOf(move.target));
	}

	private constructor(parts: MoveParts, move: Move, source: Side, target: Side) {
		this.#parts = parts;
		this.#move = move;
		this.#source = source;
		this.#target = target;
	}

	/** @throws {FlotillaError} `FLOTILLA_MOVE_REJECTED` */
	async check(): Promise<void> {
		const { tenant, source, target } = this.#move;
		const { name, dialect } = this.#source.database;
		const sharding = this.#parts.service.sharded as Sharding;
		const shapes = [];
		for (const { database, all, rows } of [this.#source, this.#target]) {
			const [problem] = problemsOfTables(all, sharding);
			if (problem !== undefined) reject(problem);
			const misspelling = misspellingOf(tenant, rows.tables);
			if (misspelling !== undefined) reject(`To move, ${misspelling}.`);
			if (missingGuards(all, sharding, dialect).length > 0)
				reject(
					`A table of '${name}' is new. Run \`flotilla migrate\` first, with the newest version.`,
					temporary,
				);
			await database.exclusive(async (session) => {
				await handleAsCopies(session, rows);
				await rejectCachedSequences(session, rows);
			});
			const migrations = await database.snapshot(readMigrations);
			shapes.push(
				JSON.stringify([migrations, rows.tables.map((one) => [one.name, one.columns.toSorted()])]),
			);
		}
		if (shapes[0] !== shapes[1])
			reject(
				`The shards ${source} and ${target} of '${name}' differ in their migrations or tables. Run \`flotilla migrate\` first.`,
				temporary,
			);
		const reader = await this.#source.database.exclusive((session) =>
			findFailedEvent(session, tenant, dialect),
		);
		if (reader !== undefined)
			reject(
				`An event of '${tenant}' from '${name}' has failed in '${reader}'. Retry or discard it with \`flotilla work\` first.`,
				temporary,
			);
	}

	/** Brings the tenant to the target, or returns why it cannot. Call `end` in both cases. */
	async advance(): Promise<
		{ readonly schedule: string } | { readonly error: unknown } | undefined
	> {
		const [source, target] = [this.#source.database, this.#target.database];
		const { tenant, version } = this.#move;
		try {
			const state = await this.#state();
			if (state !== 'planned' && state !== 'fenced' && state !== 'packed') return undefined;
			await this.check();
			this.#expectedRows = await source.exclusive((session) =>
				countRows(session, this.#source.rows),
			);
			if (state === 'planned') {
				await this.#pass((passage) => copyEarlierRecords(passage, this.#source.rows));
				// A closed gate fails the schedule that the move waits for, and its backoff grows with each attempt of the move.
				const running = await findDueSchedule([source, target]);
				if (running !== undefined) return { schedule: running };
				this.#report('hold');
				for (const database of [source, target]) await closeGate(database, schedulesGate, version);
				const schedule = await findDueSchedule([source, target]);
				if (schedule !== undefined) return { schedule };
			}
			this.#report('fence');
			await closeGate(source, gateOf(tenant), version);
			this.#report('pack');
			await this.#pack();
			this.#expectedRows += await source.snapshot((session) => countParcels(session, this.#move));
			this.#report('copy');
			await this.#pass((passage) => this.#arrive(passage));
			return undefined;
		} catch (error) {
			return { error: this.#asRejection(error) };
		}
	}

	/** Completes the move if the tenant has arrived, and otherwise aborts it. Returns whether it has arrived. */
	async end(): Promise<boolean> {
		const move = this.#move;
		const { tenant, version } = move;
		const [source, target] = [this.#source.database, this.#target.database];
		const home = await this.#parts.databaseOf(homeShard);
		// From now on the tenant has arrived, or never will.
		await target.exclusive((session) =>
			advanceGate(session, gateOf(tenant), { state: 'closed', version }),
		);
		const state = await this.#state();
		if (state === 'superseded')
			reject(`Another command has moved '${tenant}' in the meantime.`, temporary);
		const hasArrived = state === 'arrived';
		if (hasArrived) {
			this.#report('switch');
			await home.transaction((session) => settleMove(session, move), 'read-committed');
		} else await source.exclusive((session) => this.#return(session));
		// Queues look for new work, and `live` streams read again.
		for (const database of [source, target]) database.notify('');
		if (hasArrived) {
			this.#report('clean');
			await source.exclusive((session) => this.#clean(session), inAnyOrder);
		}
		this.#report('release');
		for (const database of [source, target])
			await database.exclusive((session) =>
				advanceGate(session, schedulesGate, { state: 'open', version: version + 1 }),
			);
		await home.transaction((session) => endMove(session, move), 'read-committed');
		return hasArrived;
	}

	async #state(): Promise<MoveState> {
		const read = ({ database }: Side) =>
			database.snapshot((session) => readGate(session, gateOf(this.#move.tenant)));
		return stateOfMove(this.#move, {
			source: await read(this.#source),
			target: await read(this.#target),
		});
	}

	/** A worker that changes several jobs or sagas at once may deadlock with this. */
	async #pack(): Promise<void> {
		const { database, all: tables } = this.#source;
		const { tenant, version } = this.#move;
		for (let attempt = 1; ; attempt++) {
			try {
				return await database.exclusive(async (session) => {
					if (await switchGate(session, gateOf(tenant), { state: 'closed', version }, 'packed'))
						await pack(session, this.#move, { tables, dialect: database.dialect });
				});
			} catch (error) {
				if (attempt === 5 || !isFlotillaError(error, 'FLOTILLA_DATABASE_CONTENTION')) throw error;
			}
		}
	}

	#pass(work: (passage: Passage) => Promise<void>): Promise<void> {
		const copied = (rows: number): void => {
			this.#copiedRows += rows;
			this.#report('copy');
		};
		const { tenant, version } = this.#move;
		// The target commits last: if the source has failed, nothing arrives.
		return this.#target.database.exclusive(async (target) => {
			// A later move may take both locks in the opposite order, and no server would see that deadlock. None begins
			// before this one has been decided, which needs the lock of the target.
			const gate = await readGate(target, gateOf(tenant));
			if (gate !== undefined && gate.version >= version) return;
			await this.#source.database.exclusive((source) => work({ source, target, copied }));
		}, inAnyOrder);
	}

	async #arrive(passage: Passage): Promise<void> {
		const { tenant, version } = this.#move;
		const [from, to] = [this.#source.rows, this.#target.rows];
		if (!(await advanceGate(passage.target, gateOf(tenant), { state: 'open', version }))) return;
		await handleAsCopies(passage.source, from);
		await handleAsCopies(passage.target, to);
		await copyRows(passage, from, to);
		await checkReferences(passage.target, to);
		await copyRecords(passage, from);
		await unpack(passage, this.#move, from.dialect);
		if (this.#parts.service.contract.events.size === 0) return;
		await markArrival(passage, this.#move, Math.floor(this.#parts.host.clock.wallMs()));
		await copyWaitingEvents(passage, tenant, from.dialect);
	}

	async #return(session: ScriptSession): Promise<void> {
		const { tenant, version } = this.#move;
		if (!(await advanceGate(session, gateOf(tenant), { state: 'open', version: version + 1 })))
			return;
		await unpack(
			{ source: session, target: session, copied: () => {} },
			this.#move,
			this.#source.rows.dialect,
		);
		await deleteParcels(session, this.#move);
	}

	/** The gate is open only within this transaction, for the guards. */
	async #clean(session: ScriptSession): Promise<void> {
		const { tenant, version } = this.#move;
		const gate = gateOf(tenant);
		if (!(await switchGate(session, gate, { state: 'packed', version }, 'open'))) return;
		await handleAsCopies(session, this.#source.rows);
		await deleteRows(session, this.#source.rows);
		await deleteParcels(session, this.#move);
		await advanceGate(session, gate, { state: 'closed', version: version + 1 });
	}

	#report(step: MoveStep): void {
		this.#parts.onProgress?.({
			step,
			copiedRows: this.#copiedRows,
			expectedRows: Math.max(this.#expectedRows, this.#copiedRows),
		});
	}

	#asRejection(cause: unknown): unknown {
		if (isFlotillaError(cause, 'FLOTILLA_MOVE_REJECTED') || !isFlotillaError(cause)) return cause;
		const { tenant, source } = this.#move;
		const message = `'${tenant}' stays on shard ${source} of '${this.#source.database.name}': ${bareMessage(cause)}`;
		return new FlotillaError('FLOTILLA_MOVE_REJECTED', message, { cause });
	}
}

async function readMigrations(session: SqlSession): Promise<readonly string[]> {
	const { rows } = await session.query(sql`select name from flotilla_migrations`);
	return rows.map(({ name }) => String(name)).toSorted();
}

function rejectUnlessSame(
	service: string,
	move: Move,
	{ tenant, target }: Pick<Move, 'tenant' | 'target'>,
): void {
	if (move.tenant === tenant && move.target === target) return;
	reject(
		`The move of '${move.tenant}' to shard ${move.target} of '${service}' has not ended. Wait for it, run it again, or run \`flotilla shards abort\`.`,
		temporary,
	);
}

/** The details of a rejection whose reason may pass while the app runs. */
const temporary = { isTemporary: true };

function reject(message: string, details = {}): never {
	throw new FlotillaError('FLOTILLA_MOVE_REJECTED', message, { details });
}

import type { Service } from 'flotilla';
import type { Database } from 'flotilla/engine';
import { onShardText } from '../../terminal/on-shard.ts';
import { PostgresReader } from './postgres-reader.ts';
import { openSession, type Run, type SearchPathSwitch, searchPathSwitch } from './session.ts';
import { type Gate, withoutWrites } from './write-barrier.ts';

/** The transaction that reads the services of one database and role. */
interface SharedSession {
	readonly run: Run;
	/** Also releases the locks that the previous service has taken since `takeSnapshots`. */
	readonly enter: SearchPathSwitch;
	readonly gate: Gate | undefined;
	/** Its services. These readers use `run` as it is. */
	readonly members: { readonly searchPath: string; readonly reader: PostgresReader }[];
}

/**
 * The sessions of a backup on its servers. Services with the same database and role share one that reads, and one that holds
 * back their writes. So the readers must be used one at a time. Disposal closes only the second kind.
 */
export class SourceSessions implements AsyncDisposable {
	readonly #ofReaders: AsyncDisposableStack;
	/** Unset if one snapshot of one service is the whole backup. */
	readonly #ofGates: AsyncDisposableStack | undefined;
	readonly #shared = new Map<string, SharedSession>();

	/** @param opened Gets the sessions that read. */
	constructor(opened: AsyncDisposableStack, { needsBarrier }: { readonly needsBarrier: boolean }) {
		this.#ofReaders = opened;
		this.#ofGates = needsBarrier ? new AsyncDisposableStack() : undefined;
	}

	/** Returns a reader that may be used after `takeSnapshots`, also when `database` has closed. */
	async add(
		service: Service,
		{ database, shard }: { readonly database: Database; readonly shard: number | undefined },
	): Promise<PostgresReader> {
		// A query would take the snapshot of the shared session too early.
		await using brief = new AsyncDisposableStack();
		const own = await openSession(database, brief);
		const { login, searchPath, targets } = await survey(own, service);
		const key = `${shard}/${login}`;
		const session = this.#shared.get(key) ?? (await this.#share(own, { database, brief }));
		this.#shared.set(key, session);
		await pin(session.run, targets);
		const name = onShardText(service.contract.name, shard);
		for (const target of targets.toSorted(inOrderOfWrites))
			session.gate?.tables.push({ service: name, target });
		const member = { searchPath, reader: new PostgresReader(session.run, service) };
		session.members.push(member);
		return new PostgresReader(
			(statement) => session.enter(member).then(() => session.run(statement)),
			service,
		);
	}

	/** Keeps the session `run`, which belongs to `brief`. */
	async #share(
		run: Run,
		{ database, brief }: { readonly database: Database; readonly brief: AsyncDisposableStack },
	): Promise<SharedSession> {
		this.#ofReaders.use(brief.move());
		await run('begin isolation level repeatable read read only');
		const gate = this.#ofGates && { run: await openSession(database, this.#ofGates), tables: [] };
		// A query locks each index of its table. The server has no room for those of a hundred services.
		const enter = searchPathSwitch((statement) =>
			run('rollback to reading').then(() => run(statement)),
		);
		return { run, enter, gate, members: [] };
	}

	/** Gives all readers the same moment. Returns the longest time for which writes were held back, in milliseconds. */
	async takeSnapshots(signal: AbortSignal | undefined): Promise<number> {
		const sessions = [...this.#shared.values()];
		const gates = sessions.flatMap(({ gate }) => gate ?? []);
		const take = () =>
			Promise.all(sessions.map(({ members }) => members[0]?.reader.applySettings()));
		const lockedMs = await withoutWrites(gates, take, signal);
		for (const { run, members } of sessions) {
			const enter = searchPathSwitch(run);
			// The snapshot may have tables that are newer than the first locks.
			for (const member of members) {
				await enter(member);
				await pin(run, await targetsOf(member.reader));
			}
			await run('savepoint reading');
		}
		return gates.length === 0 ? 0 : lockedMs;
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await this.#ofGates?.disposeAsync();
	}
}

/** Asks a session of a service for its tables. Sessions with the same `login` have the same database and rights. */
async function survey(run: Run, service: Service) {
	await run('begin');
	const targets = await targetsOf(new PostgresReader(run, service));
	const [row] = await run(`
		select json_build_array(extract(epoch from pg_postmaster_start_time()), current_database(), current_user)::text as login,
			current_setting('search_path') as path`);
	await run('commit');
	return { login: String(row?.login), searchPath: String(row?.path), targets };
}

async function targetsOf(reader: PostgresReader): Promise<readonly string[]> {
	return (await reader.tables()).map((table) => reader.targetOf(table));
}

/** TRUNCATE and migrations ignore snapshots, so they must wait for the backup. LOCK does not take the snapshot. */
function pin(run: Run, targets: readonly string[]): Promise<unknown> {
	return run(`lock table ${targets} in access share mode`);
}

/** A transaction writes the service's tables, then the platform's, and the log last. */
function inOrderOfWrites(left: string, right: string): number {
	const rank = (table: string): number =>
		Number(table.includes('.flotilla_')) + Number(table.endsWith('.flotilla_log'));
	return rank(left) - rank(right);
}

import { FlotillaError } from 'flotilla';
import type { Database, Databases, OpenDatabaseOptions, SqlSession } from 'flotilla/engine';

/**
 * A fault in the next transaction of the service. Transactions of the platform are not affected.
 */
export type Fault =
	/** The connection fails before COMMIT: nothing took effect, and the client knows it. */
	| 'rejected'
	/**
	 * The connection fails before COMMIT arrives: nothing took effect, but the client does not know
	 * it.
	 */
	| 'lost before commit'
	/** The connection fails after the commit, so the client does not know that it took effect. */
	| 'lost after commit';

/** Databases that fail on request. */
export class FaultyDatabases implements Databases {
	readonly #databases: Databases;
	readonly #faults: Map<string, Fault[]> = new Map();

	constructor(databases: Databases) {
		this.#databases = databases;
	}

	/** Makes the next transactions of a service fail, one fault for each. */
	fail(name: string, ...faults: readonly Fault[]): void {
		this.#faults.set(name, [...faults]);
	}

	async open(name: string, options: OpenDatabaseOptions): Promise<Database> {
		const database = await this.#databases.open(name, options);
		return {
			name: database.name,
			dialect: database.dialect,
			kind: database.kind,
			isSingleSession: database.isSingleSession,
			// Only transactions of the platform use this isolation.
			transaction: (work, isolation) =>
				isolation === 'read-committed'
					? database.transaction(work, isolation)
					: this.#transaction(database, work),
			snapshot: (work, isolation) => database.snapshot(work, isolation),
			prepare: (id, work, limit) => database.prepare(id, work, limit),
			decide: (id, outcome) => database.decide(id, outcome),
			prepared: () => database.prepared(),
			exclusive: (work, options) => database.exclusive(work, options),
			notify: (message) => database.notify(message),
			onNotify: (listener) => database.onNotify(listener),
			close: () => database.close(),
		};
	}

	async #transaction<T>(database: Database, work: (session: SqlSession) => Promise<T>): Promise<T> {
		const faults = this.#faults.get(database.name) ?? [];
		if (faults.length === 0) return database.transaction(work);
		let fault: Fault | undefined;
		const result = await database.transaction(async (session) => {
			const value = await work(session);
			// The engine may rerun the function. It is still one transaction, with one fault.
			fault ??= faults.shift();
			if (fault === 'rejected' || fault === 'lost before commit') throw errorOf(fault, database);
			return value;
		});
		if (fault !== undefined) throw errorOf(fault, database);
		return result;
	}
}

function errorOf(fault: Fault, { name }: Database): FlotillaError {
	const code = fault === 'rejected' ? 'FLOTILLA_DATABASE_UNAVAILABLE' : 'FLOTILLA_COMMIT_UNKNOWN';
	return new FlotillaError(code, `Database ${name} was ${fault} on purpose.`);
}

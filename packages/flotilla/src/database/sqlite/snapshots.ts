import type { SqlSession } from '../../host/database.ts';
import { databaseLimits } from '../limits.ts';
import type { ExternalAwaitDetector } from '../session/external-await.ts';
import type { ExecuteStatement } from '../session/session-run.ts';
import { BatchQueue, type ConnectionQueue } from './connection-queue.ts';
import type { SqliteConnection, SqliteStatement } from './sqlite-connection.ts';
import { sqliteError } from './sqlite-errors.ts';
import { StatementCache } from './statement-cache.ts';

type Read = () => Promise<void>;

/** The reading side of a SQLite database. Snapshots run one after another. */
export class Snapshots {
	readonly #database: string;
	readonly #connection: SqliteConnection;
	readonly #detector: ExternalAwaitDetector;
	readonly #reads: BatchQueue<Read>;
	readonly #execute: ExecuteStatement;
	readonly #begin: SqliteStatement;
	readonly #commit: SqliteStatement;

	constructor(options: {
		/** The name for error messages. */
		readonly database: string;
		readonly connection: SqliteConnection;
		readonly detector: ExternalAwaitDetector;
		readonly turns: ConnectionQueue;
		/** Whether the connection could write. If so, snapshots must prevent that. */
		readonly writable: boolean;
	}) {
		const { connection, writable } = options;
		this.#database = options.database;
		this.#connection = connection;
		this.#detector = options.detector;
		this.#reads = new BatchQueue(options.turns, {
			sizeMax: databaseLimits.snapshotsPerTurn,
			run: async (reads) => {
				for (const read of reads) await read();
			},
		});
		const cache = new StatementCache(connection, { rejectsWrites: writable });
		this.#execute = (statement) => {
			try {
				return cache.execute(statement);
			} catch (error) {
				throw sqliteError(this.#database, error);
			}
		};
		this.#begin = connection.prepare('begin deferred');
		this.#commit = connection.prepare('commit');
	}

	/** The number of snapshots that have not started yet. */
	get waiting(): number {
		return this.#reads.length;
	}

	snapshot<T>(work: (session: SqlSession) => Promise<T>): Promise<T> {
		return new Promise((resolve, reject) => {
			this.#reads.add(() => this.#read(work).then(resolve, reject));
		});
	}

	async #read<T>(work: (session: SqlSession) => Promise<T>): Promise<T> {
		try {
			this.#begin.run([]);
		} catch (error) {
			this.#finish();
			throw sqliteError(this.#database, error);
		}
		const outcome = await this.#detector.run(this.#execute, work);
		this.#finish();
		if (outcome.type === 'returned') return outcome.value;
		throw outcome.error;
	}

	#finish(): void {
		try {
			if (this.#connection.inTransaction) this.#commit.run([]);
		} catch {
			// The results are right anyway, and a broken connection fails the next snapshot.
		}
	}
}

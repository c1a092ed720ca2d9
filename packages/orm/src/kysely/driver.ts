import {
	CompiledQuery,
	type DatabaseConnection,
	type Driver,
	type QueryResult,
	type TransactionSettings,
} from 'kysely';
import type { Connection } from '../connection.ts';
import { inBranchesOf } from './nesting.ts';

/** Runs a statement on one engine. */
export type Execute = <Row>(
	connection: Connection,
	query: CompiledQuery,
) => Promise<QueryResult<Row>>;

/** Kysely acquires one for each statement, and one for each of its transactions. */
class AcquiredConnection implements DatabaseConnection {
	readonly #shared: Connection;
	readonly #execute: Execute;
	#reserved: Connection | undefined;

	constructor(shared: Connection, execute: Execute) {
		this.#shared = shared;
		this.#execute = execute;
	}

	executeQuery<Row>(query: CompiledQuery): Promise<QueryResult<Row>> {
		return inBranchesOf(query.queryId, () => this.#execute(this.#reserved ?? this.#shared, query));
	}

	streamQuery(): never {
		throw new TypeError("Kysely's stream() cannot run in a transaction. Use t.pages.");
	}

	async run(text: string): Promise<void> {
		await this.executeQuery(CompiledQuery.raw(text));
	}

	async begin(text: string): Promise<void> {
		this.#reserved = this.#shared.reserve();
		await this.run(text).catch((error: unknown) => {
			this.release();
			throw error;
		});
	}

	async end(text: 'commit' | 'rollback'): Promise<void> {
		await this.run(text);
		// After `db.connection()`, other statements may follow on it.
		this.release();
	}

	release(): void {
		this.#reserved?.release();
		this.#reserved = undefined;
	}
}

/** Runs the statements of Kysely in the transaction of a handle. */
export class HandleDriver implements Driver {
	readonly #connection: Connection;
	readonly #execute: Execute;

	constructor(connection: Connection, execute: Execute) {
		this.#connection = connection;
		this.#execute = execute;
	}

	async init(): Promise<void> {}

	async destroy(): Promise<void> {}

	async acquireConnection(): Promise<AcquiredConnection> {
		return new AcquiredConnection(this.#connection, this.#execute);
	}

	async releaseConnection(connection: AcquiredConnection): Promise<void> {
		connection.release();
	}

	beginTransaction(connection: AcquiredConnection, settings: TransactionSettings): Promise<void> {
		const { isolationLevel, accessMode } = settings;
		const modes = [isolationLevel && `isolation level ${isolationLevel}`, accessMode];
		return connection.begin(['begin', ...modes.filter(Boolean)].join(' '));
	}

	commitTransaction(connection: AcquiredConnection): Promise<void> {
		return connection.end('commit');
	}

	rollbackTransaction(connection: AcquiredConnection): Promise<void> {
		return connection.end('rollback');
	}

	savepoint(connection: AcquiredConnection, name: string): Promise<void> {
		return connection.run(`savepoint ${quoted(name)}`);
	}

	rollbackToSavepoint(connection: AcquiredConnection, name: string): Promise<void> {
		return connection.run(`rollback to savepoint ${quoted(name)}`);
	}

	releaseSavepoint(connection: AcquiredConnection, name: string): Promise<void> {
		return connection.run(`release savepoint ${quoted(name)}`);
	}
}

function quoted(name: string): string {
	return `"${name.replaceAll('"', '""')}"`;
}

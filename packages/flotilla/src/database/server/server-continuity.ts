import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Continuity, SqlSession } from '../../host/database.ts';
import { reported } from '../session/reported.ts';
import type { ServerConnection } from './server-connection.ts';
import { ServerTransaction } from './server-transaction.ts';

/** The connections to one run of a server. */
interface Run {
	readonly id: string | undefined;
	connections: readonly ServerConnection[];
	/** `broken`: the resumptions have yet to commit. A promise: they are in flight. */
	state: 'broken' | Promise<void> | 'continuous';
}

/** Admits all connections of a database, and lets them reach only one run of its server at a time. See `Continuity`. */
export class ServerContinuity implements Continuity {
	breaks = 0;
	readonly #database: string;
	readonly #open: () => Promise<ServerConnection>;
	readonly #listeners: (() => void)[] = [];
	readonly #resumptions: ((session: SqlSession) => Promise<unknown>)[] = [];
	#run: Run | undefined;

	/** @param database The name for error messages. */
	constructor(database: string, open: () => Promise<ServerConnection>) {
		this.#database = database;
		this.#open = open;
	}

	/** The `ServerConnection.serverRun` of the connections that it admits. */
	get run(): string {
		return this.#run?.id ?? '';
	}

	onBreak(listener: () => void): void {
		this.#listeners.push(listener);
	}

	onResume(work: (session: SqlSession) => Promise<unknown>): void {
		this.#resumptions.push(work);
	}

	/** Rejects with the errors of `Database`, always without an effect for the caller. */
	readonly connect = async (): Promise<ServerConnection> => this.admit(await this.#open());

	/** Whether a connection of another database may be admitted. One to another run may lead to a former primary. */
	isOfCurrentRun({ serverRun }: ServerConnection): boolean {
		return this.#run === undefined || this.#run.id === serverRun;
	}

	/** Rejects like `connect`, and then closes the connection. */
	async admit(connection: ServerConnection): Promise<ServerConnection> {
		const run = this.#runOf(connection);
		const others = run.connections.filter((other) => !other.isLost && other !== connection);
		run.connections = [...others, connection];
		if (run.state === 'continuous') return connection;
		if (run.state === 'broken') run.state = this.#resume(run, connection);
		try {
			await run.state;
			return connection;
		} catch (cause) {
			await connection.close();
			const message = `Database ${this.#database} is on a server that has restarted or was replaced, and could not resume there: ${String(cause)}`;
			throw new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', message, { cause });
		}
	}

	#runOf({ serverRun: id }: ServerConnection): Run {
		this.#run ??= { id, connections: [], state: 'continuous' };
		const former = this.#run;
		if (former.id === id) return former;
		const run: Run = { id, connections: [], state: 'broken' };
		this.#run = run;
		this.breaks++;
		// A late response of the former run would bring its state back into memory.
		for (const connection of former.connections) void connection.close();
		for (const listener of this.#listeners) listener();
		return run;
	}

	async #resume(run: Run, connection: ServerConnection): Promise<void> {
		const start = { readOnly: false, isolation: 'read-committed', losses: 0 } as const;
		const transaction = new ServerTransaction(connection, start);
		const session: SqlSession = { query: (statement) => reported(transaction.execute(statement)) };
		const results = this.#resumptions.map(async (work) => work(session));
		try {
			await Promise.all([...results, results.length > 0 && transaction.commit()]);
			run.state = 'continuous';
		} catch (error) {
			run.state = 'broken';
			throw error;
		}
	}
}

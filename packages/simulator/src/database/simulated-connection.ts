import { FlotillaError } from 'flotilla';
import type {
	AutocommitSession,
	PreparedTransaction,
	ServerConnection,
	SqlResult,
	SqlStatement,
	TransactionStart,
} from 'flotilla/engine';
import type { SimulatedProcess } from '../kernel/kernel.ts';
import type { Traced } from '../kernel/trace.ts';
import type { Channel } from '../network/channel.ts';
import type { SimulatedNetwork } from '../network/simulated-network.ts';
import {
	DATABASE_PORT,
	type DatabaseReply,
	databaseMachineName,
	type Request,
} from './database-protocol.ts';
import { digestOf } from './statement-digest.ts';
import { statementInWords } from './statement-text.ts';

/** A connection of a process to a database machine. Replies come in the order of the requests. */
export class SimulatedConnection implements ServerConnection {
	readonly #database: string;
	readonly #channel: Channel;
	readonly #waiting: ((result: DatabaseReply | undefined) => void)[] = [];
	#isLost = false;
	#onLost: () => void = () => {};
	#listener: (message: string) => void = () => {};
	/** Whether the open transaction only reads. Its end then needs no reply. */
	#onlyReads = false;

	/** Rejects with `FLOTILLA_DATABASE_UNAVAILABLE`. */
	static async open(
		database: string,
		network: SimulatedNetwork,
		process: SimulatedProcess,
	): Promise<SimulatedConnection> {
		const host = databaseMachineName(database);
		try {
			const channel = await network.openChannel(process, { host, port: DATABASE_PORT });
			return new SimulatedConnection(database, channel);
		} catch (error) {
			throw unavailable(database, (error as Error).message.replace(/\.$/, ''));
		}
	}

	private constructor(database: string, channel: Channel) {
		this.#database = database;
		this.#channel = channel;
		channel.start({
			message: (payload) => this.#receive(payload as DatabaseReply),
			closed: () => this.#lose(),
		});
	}

	get isLost(): boolean {
		return this.#isLost;
	}

	onLost(listener: () => void): void {
		this.#onLost = listener;
	}

	async execute(statement: SqlStatement, start?: TransactionStart): Promise<SqlResult> {
		if (start !== undefined) this.#onlyReads = start.readOnly;
		const { hash, length } = digestOf(statement);
		const asked = this.#ask({ type: 'run', start, statement }, hash, length);
		if (start?.endsAtOnce) this.#notify({ type: 'end' });
		const result = await asked;
		return (result as Extract<DatabaseReply, { type: 'result' }>).result;
	}

	async takeTurn(start: TransactionStart): Promise<void> {
		this.#onlyReads = false;
		await this.#ask({ type: 'take turn', start });
	}

	async savepoint(): Promise<void> {
		await this.#ask({ type: 'savepoint' });
	}

	async releaseSavepoint(): Promise<void> {
		await this.#ask({ type: 'release savepoint' });
	}

	async rollBackToSavepoint(): Promise<void> {
		await this.#ask({ type: 'roll back to savepoint' });
	}

	async lock(): Promise<void> {
		this.#onlyReads = false;
		await this.#ask({ type: 'lock' });
	}

	async script(sql: string): Promise<void> {
		await this.#ask({ type: 'script', sql }, sql);
	}

	/** Turns this idle connection into a session. Only the session may use it afterwards. */
	async intoSession(): Promise<AutocommitSession> {
		await this.#ask({ type: 'open session' });
		const run = async (sql: string): Promise<SqlResult> => {
			const result = await this.#ask({ type: 'autocommit', sql }, sql);
			return (result as Extract<DatabaseReply, { type: 'result' }>).result;
		};
		return { run, close: () => this.close() };
	}

	async commit(): Promise<void> {
		if (this.#onlyReads) return this.rollBack();
		await this.#commit({ type: 'commit' });
	}

	async prepare(id: string): Promise<void> {
		await this.#commit({ type: 'commit', preparedAs: id });
	}

	async decide(id: string, outcome: 'commit' | 'abort'): Promise<void> {
		await this.#ask({ type: 'decide', id, outcome }, `decide ${id} ${outcome}`);
	}

	async prepared(): Promise<readonly PreparedTransaction[]> {
		const result = await this.#ask({ type: 'list prepared' });
		return (result as Extract<DatabaseReply, { type: 'prepared' }>).transactions;
	}

	async #commit(request: Extract<Request, { type: 'commit' }>): Promise<void> {
		if (this.#isLost) throw unavailable(this.#database, 'the connection was lost');
		try {
			await this.#ask(request, commitInWords(request));
		} catch (error) {
			if (!this.#isLost) throw error;
			const message = `The connection to database ${this.#database} was lost during a COMMIT: it may have taken effect.`;
			throw new FlotillaError('FLOTILLA_COMMIT_UNKNOWN', message, { cause: error });
		}
	}

	async rollBack(): Promise<void> {
		this.#notify({ type: 'end' });
	}

	async listen(listener: (message: string) => void): Promise<boolean> {
		this.#listener = listener;
		await this.#ask({ type: 'listen' });
		return true;
	}

	async notify(messages: readonly string[]): Promise<void> {
		this.#notify({ type: 'notify', messages }, messages.join('\n'));
	}

	async close(): Promise<void> {
		if (this.#isLost) return;
		this.#channel.end();
		this.#lose();
	}

	#ask(request: Request, digest?: Traced, length?: number): Promise<DatabaseReply> {
		if (this.#isLost) {
			return Promise.reject(unavailable(this.#database, 'the connection was lost'));
		}
		this.#notify(request, digest, length);
		return new Promise((resolve, reject) => {
			this.#waiting.push((result) => {
				if (result === undefined) {
					reject(unavailable(this.#database, 'the connection was lost'));
				} else if (result.type === 'rejected') reject(result.error);
				else resolve(result);
			});
		});
	}

	/** `digest` is everything that the hash must cover, `length` that of the text on the wire. */
	#notify(request: Request, digest: Traced = request.type, length = String(digest).length): void {
		if (this.#isLost) return;
		this.#channel.send({
			payload: request,
			sizeBytes: 40 + length,
			digest,
			describe: () => describe(request),
		});
	}

	#receive(result: DatabaseReply): void {
		if (result.type === 'notified') {
			for (const message of result.messages) this.#listener(message);
		} else this.#waiting.shift()?.(result);
	}

	#lose(): void {
		if (this.#isLost) return;
		this.#isLost = true;
		for (const settle of this.#waiting.splice(0)) settle(undefined);
		this.#onLost();
	}
}

function unavailable(database: string, reason: string): FlotillaError {
	const message = `Database ${database} is unavailable: ${reason}.`;
	return new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', message);
}

function describe(request: Request): string {
	if (request.type === 'run') return statementInWords(request.statement);
	if (request.type === 'decide') return `${request.outcome} prepared ${request.id}`;
	return request.type === 'commit' ? commitInWords(request) : request.type;
}

function commitInWords({ preparedAs }: Extract<Request, { type: 'commit' }>): string {
	return preparedAs === undefined ? 'commit' : `prepare ${preparedAs}`;
}

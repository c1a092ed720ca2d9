import { FlotillaError } from 'flotilla';
import type {
	AutocommitSession,
	ExclusiveOptions,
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
	HEAD_BYTES,
	type Request,
} from './database-protocol.ts';
import { digestOf } from './statement-digest.ts';
import { statementInWords } from './statement-text.ts';

/** A request without a reply yet. A statement resolves with its result, and all others with their reply. */
type Waiting = Pick<PromiseWithResolvers<unknown>, 'resolve' | 'reject'>;

const endRequest: Request = { type: 'end' };
const commitRequest: Request = { type: 'commit' };

/** A connection of a process to a database machine. Replies come in the order of the requests. */
export class SimulatedConnection implements ServerConnection {
	serverRun: string | undefined;
	readonly #database: string;
	readonly #channel: Channel;
	readonly #waiting: Waiting[] = [];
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
		address: { readonly host: string; readonly port: number } = {
			host: databaseMachineName(database),
			port: DATABASE_PORT,
		},
	): Promise<SimulatedConnection> {
		try {
			const channel = await network.openChannel(process, address);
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

	execute(statement: SqlStatement, start?: TransactionStart): Promise<SqlResult> {
		if (start !== undefined) this.#onlyReads = start.readOnly;
		const { hash, length } = digestOf(statement);
		const asked = this.#ask<SqlResult>({ type: 'run', start, statement }, hash, length);
		if (start?.endsAtOnce) this.#notify(endRequest);
		return asked;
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

	async lock(options?: ExclusiveOptions): Promise<void> {
		this.#onlyReads = false;
		await this.#ask({ type: 'lock', ...(options?.withoutForeignKeys && { options }) });
	}

	async script(sql: string): Promise<void> {
		await this.#ask({ type: 'script', sql }, sql);
	}

	/** Turns this idle connection into a session. Only the session may use it afterwards. */
	async intoSession(): Promise<AutocommitSession> {
		await this.#ask({ type: 'open session' });
		const run = (sql: string) => this.#ask<SqlResult>({ type: 'autocommit', sql }, sql);
		return { run, close: () => this.close() };
	}

	commit(): Promise<void> {
		return this.#onlyReads ? this.rollBack() : this.#commit(commitRequest);
	}

	prepare(id: string): Promise<void> {
		return this.#commit({ type: 'commit', preparedAs: id });
	}

	async decide(id: string, outcome: 'commit' | 'abort'): Promise<void> {
		await this.#ask({ type: 'decide', id, outcome }, `decide ${id} ${outcome}`);
	}

	async prepared(): Promise<readonly PreparedTransaction[]> {
		const result = await this.#ask({ type: 'list prepared' });
		return (result as Extract<DatabaseReply, { type: 'prepared' }>).transactions;
	}

	async #commit(request: Request): Promise<void> {
		if (this.#isLost) throw unavailable(this.#database, 'the connection was lost');
		try {
			await this.#ask(request, describe(request));
		} catch (error) {
			if (!this.#isLost) throw error;
			const message = `The connection to database ${this.#database} was lost during a COMMIT: it may have taken effect.`;
			throw new FlotillaError('FLOTILLA_COMMIT_UNKNOWN', message, { cause: error });
		}
	}

	async rollBack(): Promise<void> {
		this.#notify(endRequest);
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

	#ask<T = DatabaseReply>(request: Request, digest?: Traced, length?: number): Promise<T> {
		if (this.#isLost) {
			return Promise.reject(unavailable(this.#database, 'the connection was lost'));
		}
		this.#notify(request, digest, length);
		const waiting = Promise.withResolvers<unknown>();
		this.#waiting.push(waiting);
		return waiting.promise as Promise<T>;
	}

	/** `digest` is everything that the hash must cover, `length` that of the text on the wire. */
	#notify(request: Request, digest: Traced = request.type, length = String(digest).length): void {
		if (this.#isLost) return;
		this.#channel.send({
			payload: request,
			sizeBytes: HEAD_BYTES + length,
			madeInMs: 0,
			digest,
			describe,
		});
	}

	#receive(reply: DatabaseReply): void {
		if (reply.type === 'notified') {
			for (const message of reply.messages) this.#listener(message);
			return;
		}
		const waiting = this.#waiting.shift();
		if (reply.type === 'rejected') waiting?.reject(reply.error);
		else waiting?.resolve(reply.type === 'result' ? reply.result : reply);
	}

	#lose(): void {
		if (this.#isLost) return;
		this.#isLost = true;
		for (const { reject } of this.#waiting.splice(0))
			reject(unavailable(this.#database, 'the connection was lost'));
		this.#onLost();
	}
}

function unavailable(database: string, reason: string): FlotillaError {
	const message = `Database ${database} is unavailable: ${reason}.`;
	return new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', message);
}

function describe(payload: unknown): string {
	const request = payload as Request;
	if (request.type === 'run') return statementInWords(request.statement);
	if (request.type === 'decide') return `${request.outcome} prepared ${request.id}`;
	const isPrepare = request.type === 'commit' && request.preparedAs !== undefined;
	return isPrepare ? `prepare ${request.preparedAs}` : request.type;
}

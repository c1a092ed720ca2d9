import type { SqlResult, SqlStatement } from 'flotilla/engine';
import { messageOf } from '../kernel/assertions.ts';
import type { Scheduled } from '../kernel/scheduler.ts';
import { truncated } from '../kernel/truncated.ts';
import type { Channel } from '../network/channel.ts';
import type { Access, EngineTransaction } from './database-engine.ts';
import { type DatabaseReply, HEAD_BYTES, type Request } from './database-protocol.ts';

interface SessionHandlers {
	handle(request: Request): void;
	closed(): void;
}

/** The connection of a client on the side of the machine. */
export class Session {
	/** The service of the client. */
	readonly service: string;
	readonly #channel: Channel;
	readonly #handle: (request: Request) => void;
	#open = true;
	/** Requests that wait until an earlier one has completed. */
	readonly #behind: Request[] = [];
	#isResponding = false;
	listens = false;
	statementTimeoutMs: number = Infinity;
	/** The reply to all further requests of a transaction that has failed. */
	rejection: DatabaseReply | undefined;
	/** The access of the open transaction; `undefined` if none is open. */
	access: Access | undefined;
	transaction: EngineTransaction | undefined;
	/** Its statements that have not been rolled back. */
	executed: SqlStatement[] = [];
	/** Their number at each savepoint, by its depth. */
	readonly #marks = new Map<number, number>();
	/** Runs a statement, if the connection is an `AutocommitSession`. */
	autocommit: ((sql: string) => SqlResult) | undefined;
	/** Continues the request that waits for the machine to become free. */
	waiting: () => void = () => {};
	turnLimit: Scheduled | undefined;
	/**
	 * When its `read committed` transaction began. If the COMMIT is in the same packet, nothing comes in between: a real
	 * server would make others wait for its locks, where this one would have to reject it.
	 */
	uncontestedAtMs: number | undefined;
	/** The time of the last request. */
	heardAtMs = 0;
	/** Whether a timer watches the session for silence. */
	isWatched = false;
	busy: Scheduled | undefined;

	constructor(channel: Channel, service: string, { handle, closed }: SessionHandlers) {
		this.service = service;
		this.#channel = channel;
		this.#handle = handle;
		channel.start({
			message: (payload) => {
				if (this.#isResponding || this.#behind.length > 0) this.#behind.push(payload as Request);
				else if (this.#open) this.#take(payload as Request);
			},
			closed: () => {
				if (!this.#open) return;
				this.#open = false;
				this.turnLimit?.cancel();
				closed();
			},
		});
	}

	begin(
		access: Access,
		transaction: EngineTransaction,
		statementTimeoutMs: number = Infinity,
	): void {
		this.statementTimeoutMs = statementTimeoutMs;
		this.access = access;
		this.uncontestedAtMs = undefined;
		this.rejection = undefined;
		this.transaction?.leave();
		this.transaction = transaction;
		this.executed = [];
	}

	mark(action: 'create' | 'release' | 'rollback', depth: number): void {
		if (action === 'create') this.#marks.set(depth, this.executed.length);
		if (action === 'rollback') this.executed.splice(this.#marks.get(depth) ?? 0);
	}

	/** Lets the transaction continue after a failed statement, unless it has ended. */
	recover(): void {
		if (this.transaction !== undefined) this.rejection = undefined;
	}

	/** @param length The length of the rows as text. Their content is part of the hash already. */
	result(result: DatabaseReply, length = 0, madeInMs = 0): void {
		if (!this.#open) return;
		this.#channel.send({
			payload: result,
			sizeBytes: HEAD_BYTES + length,
			madeInMs,
			digest: result.type,
			describe: describeReply,
		});
		if (result.type === 'notified') return;
		this.#isResponding = false;
		this.#next();
	}

	#next(): void {
		while (this.#open && !this.#isResponding) {
			const request = this.#behind.shift();
			if (request === undefined) return;
			this.#take(request);
		}
	}

	#take(request: Request): void {
		this.#isResponding = request.type !== 'end' && request.type !== 'notify';
		this.#handle(request);
	}

	destroy(): void {
		if (!this.#open) return;
		this.#open = false;
		this.#channel.destroy();
	}

	/** Forgets the connection after the machine has stopped. */
	forget(): void {
		this.#open = false;
	}
}

/** How much text of the returned rows a trace entry shows. */
const ROWS_LENGTH = 200;

function describeReply(payload: unknown): string {
	const reply = payload as DatabaseReply;
	if (reply.type === 'rejected') return `rejected: ${messageOf(reply.error)}`;
	if (reply.type !== 'result') return reply.type;
	const { rows } = reply.result;
	return rows.length === 0 ? 'rows' : `rows ${truncated(JSON.stringify(rows), ROWS_LENGTH)}`;
}

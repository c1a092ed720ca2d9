import type { FlotillaError } from 'flotilla';
import { endOfTurn } from 'flotilla/internal';
import type { Client, Connection } from 'pg';
import { serialize } from 'pg-protocol';
import type { ResultColumn, ResultFields } from './decoding.ts';
import { encodeParameters, needsTypes, type Parameter } from './encoding.ts';
import {
	changedTypes,
	connectionError,
	isStale,
	lostCommit,
	onStandby,
	postgresError,
	rolledBack,
	skipped,
} from './postgres-errors.ts';
import { READ_ONLY, showsReadOnly } from './read-only.ts';
import { isOtherRun } from './server-run.ts';
import type { PostgresStatement } from './statement-texts.ts';

/**
 * The effect of a step on its transaction:
 * - `inner`: begins or continues it. After a failure the following inner steps are skipped.
 * - `recover`: returns to a savepoint.
 * - `commit`: ends it with an effect. `end`: ends it without one.
 * - `standalone`: is a transaction by itself, which the Sync commits.
 */
export type Role = 'inner' | 'recover' | 'commit' | 'end' | 'standalone';

/** One statement for the server, and its response. */
export class Step {
	readonly statement: PostgresStatement;
	readonly values: readonly Parameter[];
	readonly role: Role;
	/** Whether it is a script, which needs the simple query protocol. */
	isScript = false;
	/** For a BEGIN: whether its transaction may write. */
	mayWrite: boolean | undefined;
	/** Whether it checks that the server accepts writes, and is still the same one. */
	isCheck = false;
	/** The result columns, shared with the prepared statement. */
	description: Description = UNDESCRIBED;
	/** The guards that were sent before it, and that the server has yet to describe. */
	guardsInFlight = 0;
	/** Whether the flight before has asked for the types of its parameters. Its transaction keeps them from changing. */
	wasDescribed = false;
	readonly rows: ResultFields[] = [];
	/** The command tag, such as `INSERT 0 1`. Empty for an empty statement. */
	tag = '';
	/** Only the last step of a request has it. */
	settle: ((failure: FlotillaError | undefined) => void) | undefined;

	constructor(statement: PostgresStatement, role: Role, values: readonly Parameter[] = []) {
		this.statement = statement;
		this.role = role;
		this.values = values;
	}
}

interface Description {
	columns: readonly ResultColumn[];
	/** The revision of the statement that the server has. */
	readonly revision: number;
	/** Whether the server has reported the types of its parameters. */
	isConfirmed?: true;
}

const UNDESCRIBED: Description = { columns: [], revision: 0 };

/** The steps that were sent together. */
interface Flight {
	readonly steps: Step[];
	/** The statements that were sent with a Parse message, each for a step. */
	readonly parsing: { readonly step: Step; readonly statement: PostgresStatement }[];
	/** The statements whose values were checked against remembered types. No COMMIT may follow them in the flight. */
	readonly assumed: { readonly statement: PostgresStatement; readonly types: readonly number[] }[];
	completed: number;
	/** Whether the last step was only described, to learn the types of its parameters. */
	endsWithDescribe: boolean;
	error: Error | undefined;
}

/** A message of `pg`'s connection that its type declarations lack. */
interface Wire extends Pick<Connection, 'stream' | 'query'> {
	sendCopyFail(reason: string): void;
}

export interface PipelineOptions {
	/** The name of the service, for error messages. */
	readonly name: string;
	/** After this time without a response the connection counts as lost. */
	readonly responseTimeoutMs: number;
	readonly onLost: () => void;
	/** Called after the connection was closed because its server accepts no writes. */
	readonly onReadOnly: () => void;
}

/**
 * Sends the requests of one turn of the event loop as one flight: one packet with one Sync
 * (https://www.postgresql.org/docs/current/protocol-flow.html#PROTOCOL-FLOW-PIPELINING). One flight is in progress at a
 * time, and requests settle in their order.
 *
 * After an error the server skips the rest of the flight. The remaining statements of that transaction then fail here,
 * and everything from its end or its return to a savepoint goes into the next flight.
 */
export class Pipeline {
	/** Whether the server keeps named statements for this client. Behind a pooler it does not. */
	prepares = false;
	/** Whether responses may take any time. */
	isPatient = false;
	/** Whether a report of `default_transaction_read_only` is about the server, and ends the connection. */
	heedsReadOnly = false;
	readonly #client: Client;
	readonly #wire: Wire;
	#options: PipelineOptions;
	readonly #prepared: Map<PostgresStatement, Description> = new Map();
	/** The guards that were sent in the open transaction. Their locks keep the tables as they are. */
	#guarded: PostgresStatement[] = [];
	readonly #watchdog: NodeJS.Timeout;
	#queue: Step[] = [];
	#flight: Flight | undefined;
	#isScheduled = false;
	/** Whether a statement of the open transaction has failed. */
	#isAborted = false;
	/** The first error of the request whose steps are being finished. */
	#failure: FlotillaError | undefined;
	#isPinned = false;
	/** Whether the last BEGIN was for writes. */
	#mayWrite = false;
	#isReportedReadOnly = false;
	/** Whether `pg` regards the submittable as running. Without a Sync it stays so. */
	#isSubmitted = false;
	#isLost = false;

	constructor(client: Client, options: PipelineOptions) {
		this.#client = client;
		this.#wire = client.connection as Connection & Wire;
		this.#options = options;
		// The network may drop all packets without an error.
		this.#watchdog = setTimeout(() => {
			if (this.#flight === undefined || this.isPatient) return;
			this.lose(new Error(`no response within ${options.responseTimeoutMs} ms`));
		}, options.responseTimeoutMs).unref();
		client.on('error', (error) => this.lose(error));
		// A submittable gets no ParameterDescription, and no ReadyForQuery after an error.
		client.connection.on('readyForQuery', ({ status }) => this.#land(status));
		client.connection.on('parameterStatus', ({ parameterName, parameterValue }) => {
			if (parameterName === READ_ONLY) this.#isReportedReadOnly = parameterValue === 'on';
		});
		client.connection.on('parameterDescription', ({ dataTypeIDs }) =>
			this.#learnTypes(dataTypeIDs),
		);
	}

	get isLost(): boolean {
		return this.#isLost;
	}

	/** Whether every request has its response. */
	get isIdle(): boolean {
		return this.#flight === undefined && this.#queue.length === 0;
	}

	/** Stands for the requests that wait for a response, if there are any. It changes with each round trip. */
	get awaited(): object | undefined {
		return this.#flight;
	}

	/** Runs the steps, and resolves with `result()` or rejects with the first error. */
	request<T>(steps: readonly Step[], result: () => T): Promise<T> {
		return new Promise((resolve, reject) => {
			if (this.#isLost) return reject(this.#unsent());
			// V8 would create it in the old generation if it were assigned directly, and its whole group would follow.
			const settle: Step['settle'] = (failure) => {
				if (failure !== undefined) return reject(failure);
				try {
					resolve(result());
				} catch (error) {
					reject(error);
				}
			};
			(steps.at(-1) as Step).settle = settle;
			for (const step of steps) this.#queue.push(step);
			this.#schedule();
		});
	}

	/**
	 * Ends all later flights with Flush instead of Sync. A pooler then keeps its server connection for this client, and
	 * discards it when the client leaves, so session state is safe. An error closes the connection. Call it while idle.
	 */
	pin(): void {
		this.#isPinned = true;
		this.#mayWrite = true;
	}

	/** Continues for another service, after the server has dropped all prepared statements. Call it while idle. */
	reassign(name: string): void {
		this.#options = { ...this.#options, name };
		this.#prepared.clear();
		this.#guarded = [];
	}

	/** Closes the connection, and rejects all requests that have no response. */
	lose(reason: Error): void {
		if (this.#isLost) return;
		this.#isLost = true;
		clearTimeout(this.#watchdog);
		const flight = this.#flight;
		this.#flight = undefined;
		// Terminate keeps the log of the server clean. A silent server must not delay the end.
		if (flight === undefined) this.#client.connection.end();
		this.#wire.stream.destroy();
		this.#options.onLost();
		const { name } = this.#options;
		const cause = flight?.error ?? reason;
		for (const [index, step] of flight?.steps.entries() ?? []) {
			const isDone = index < (flight?.completed ?? 0) && step.role !== 'standalone';
			const errorOf = step.role === 'commit' ? lostCommit : connectionError;
			this.#finish(step, isDone ? undefined : errorOf(name, cause));
		}
		for (const step of this.#queue.splice(0)) this.#finish(step, this.#unsent());
	}

	#unsent(): FlotillaError {
		return connectionError(this.#options.name, new Error('the connection was lost'));
	}

	#schedule(): void {
		if (this.#isScheduled || this.#flight !== undefined || this.#queue.length === 0) return;
		this.#isScheduled = true;
		endOfTurn(this.#depart);
	}

	readonly #depart = (): void => {
		this.#isScheduled = false;
		this.#skipAborted();
		if (this.#queue.length === 0) return;
		if (this.#isAborted && this.#queue[0]?.role === 'commit') {
			// The server turns it into a rollback.
			this.#failure ??= rolledBack(this.#options.name);
		}
		this.#isAborted = false;
		this.#watchdog.refresh();
		if (this.#isSubmitted) this.#write();
		else this.#client.query(this.#submittable);
	};

	#skipAborted(): void {
		if (!this.#isAborted) return;
		const exit = this.#queue.findIndex(({ role }) => role !== 'inner');
		const steps = this.#queue.splice(0, exit === -1 ? this.#queue.length : exit);
		const error = steps.length > 0 ? skipped(this.#options.name) : undefined;
		for (const step of steps) this.#finish(step, error);
	}

	/** `pg` calls these methods for the messages of the server. */
	readonly #submittable = {
		submit: (): void => {
			this.#isSubmitted = true;
			this.#write();
		},
		handleRowDescription: ({ fields }: { fields: readonly ResultColumn[] }): void => {
			const step = this.#current();
			if (step === undefined || step.isScript) return;
			if (step.guardsInFlight > 0) step.guardsInFlight -= 1;
			else step.description.columns = fields;
		},
		handleDataRow: ({ fields }: { fields: ResultFields }): void => {
			const step = this.#current();
			if (step !== undefined && !step.isScript) step.rows.push(fields);
		},
		handleCommandComplete: ({ text }: { text: string }): void => this.#complete(text),
		handleEmptyQuery: (): void => this.#complete(''),
		handleCopyInResponse: (): void => this.#wire.sendCopyFail('a script has no input'),
		handleCopyData: (): void => {},
		handleReadyForQuery: (): void => {},
		handleError: (error: Error): void => {
			const flight = this.#flight;
			if (flight === undefined) return;
			// Only ReadyForQuery shows that the connection has survived it.
			flight.error = error;
			if (!this.#isPinned) return;
			const { name } = this.#options;
			this.#failure ??= this.#showsReadOnly(flight) ? onStandby(name) : postgresError(name, error);
			this.lose(error);
		},
	};

	#current(): Step | undefined {
		return this.#flight?.steps[this.#flight.completed];
	}

	#complete(tag: string): void {
		const flight = this.#flight;
		const step = this.#current();
		if (flight === undefined || step === undefined || step.isScript) return;
		step.tag = tag;
		this.#mayWrite = step.mayWrite ?? this.#mayWrite;
		flight.completed += 1;
		if (this.#isPinned && flight.completed === flight.steps.length) this.#land('I');
	}

	#write(): void {
		const queue = this.#queue;
		const flight: Flight = {
			steps: [],
			parsing: [],
			assumed: [],
			completed: 0,
			endsWithDescribe: false,
			error: undefined,
		};
		this.#flight = flight;
		const first = queue[0] as Step;
		if (first.isScript) {
			this.#guarded = [];
			flight.steps.push(...queue.splice(0, 1));
			this.#wire.query(first.statement.text);
			return;
		}
		const messages: Buffer[] = [];
		while (flight.steps.length < queue.length && !flight.endsWithDescribe) {
			const step = queue[flight.steps.length] as Step;
			if (step.isScript || (step.role === 'commit' && flight.assumed.length > 0)) break;
			if (step.role !== 'inner') this.#guarded = [];
			flight.steps.push(step);
			this.#encodeStep(step, flight, messages);
			if (step.role === 'standalone') break;
		}
		this.#queue = queue.slice(flight.steps.length);
		messages.push(this.#isPinned ? serialize.flush() : serialize.sync());
		// One write costs much less than a corked write of each message.
		if (this.#wire.stream.writable) this.#wire.stream.write(Buffer.concat(messages));
	}

	#encodeStep(step: Step, flight: Flight, messages: Buffer[]): void {
		const { statement, values } = step;
		const followsColumns = statement.guards?.length !== 0;
		// Patient work may change tables itself, and does not run again.
		const name = this.prepares && !(followsColumns && this.isPatient) ? statement.name : '';
		if (name !== '' && followsColumns) this.#encodeGuards(step, flight, messages);
		const cached = name === '' ? undefined : this.#prepared.get(statement);
		const prepared = cached?.revision === statement.revision ? cached : undefined;
		step.description = prepared ?? { columns: [], revision: statement.revision };
		if (prepared === undefined) {
			if (name !== '') {
				// The server may still have a statement that was dropped from the cache.
				messages.push(serialize.close({ type: 'S', name }));
				this.#prepared.set(statement, step.description);
				flight.parsing.push({ step, statement });
			}
			messages.push(
				serialize.parse({ name, text: statement.text, types: [...statement.declaredTypes] }),
			);
		}
		const types = statement.parameterTypes;
		const isUnconfirmed = followsColumns && !step.description.isConfirmed && !step.wasDescribed;
		if (
			(types === undefined || isUnconfirmed) &&
			(statement.textFor !== undefined ||
				values.some(statement.isExact ? needsTypes : Array.isArray))
		) {
			if (types === undefined) flight.endsWithDescribe = step.wasDescribed = true;
			else flight.assumed.push({ statement, types });
		}
		if (prepared === undefined || flight.endsWithDescribe)
			messages.push(serialize.describe({ type: 'S', name }));
		if (flight.endsWithDescribe) return;
		const parameters = encodeParameters(values, statement);
		messages.push(serialize.bind({ statement: name, values: parameters }), serialize.execute());
	}

	/** Describing a guard locks its table, and fails if the columns have changed since the guard was prepared. */
	#encodeGuards(step: Step, flight: Flight, messages: Buffer[]): void {
		step.guardsInFlight = 0;
		for (const statement of step.statement.guards ?? []) {
			if (this.#guarded.includes(statement)) continue;
			this.#guarded.push(statement);
			const { name, text } = statement;
			if (!this.#prepared.has(statement)) {
				this.#prepared.set(statement, UNDESCRIBED);
				flight.parsing.push({ step, statement });
				messages.push(serialize.close({ type: 'S', name }), serialize.parse({ name, text }));
			}
			messages.push(serialize.describe({ type: 'S', name }));
			step.guardsInFlight += 1;
		}
	}

	#learnTypes(found: readonly number[]): void {
		const step = this.#current();
		if (step === undefined || step.guardsInFlight > 0) return;
		const { statement } = step;
		const differ = (types: readonly number[] = []): boolean =>
			types.some((type, index) => type !== found[index]);
		const text = statement.textFor?.(found) ?? statement.text;
		if (differ(statement.parameterTypes) || text !== statement.text) statement.revision += 1;
		statement.text = text;
		statement.parameterTypes = found;
		step.description.isConfirmed = true;
		// The statement is on its way, and only closing the connection is sure to undo it.
		if (this.#flight?.assumed.some((one) => one.statement === statement && differ(one.types)))
			this.lose(changedTypes());
	}

	/** @param status `I` if the server is outside of a transaction. */
	#land(status: string): void {
		const flight = this.#flight;
		if (flight === undefined) return;
		this.#flight = undefined;
		this.#isSubmitted = this.#isPinned;
		const { steps, error } = flight;
		if (this.#showsReadOnly(flight)) this.#landReadOnly(flight);
		else if (error !== undefined) this.#landFailed(flight, error, status);
		else {
			if (flight.endsWithDescribe) this.#queue.unshift(steps.pop() as Step);
			for (const step of steps) this.#finish(step, undefined);
		}
		this.#schedule();
	}

	#showsReadOnly({ steps, completed, error }: Flight): boolean {
		if (this.heedsReadOnly && this.#isReportedReadOnly) return true;
		if (error === undefined || !('code' in error)) return false;
		const isCheck = steps[completed]?.isCheck === true;
		return showsReadOnly({ code: error.code, isCheck, mayWrite: this.#mayWrite });
	}

	/** Transactions that have committed keep their results. Reads fail too, because another server may have newer rows. */
	#landReadOnly({ steps, completed, error: cause }: Flight): void {
		const last = steps.slice(0, completed).findLastIndex(({ role }) => role === 'commit');
		const { name } = this.#options;
		const error = cause && isOtherRun(cause) ? connectionError(name, cause) : onStandby(name);
		for (const [index, step] of [...steps, ...this.#queue.splice(0)].entries())
			this.#finish(step, index <= last ? undefined : error);
		this.lose(error);
		this.#options.onReadOnly();
	}

	#landFailed({ steps, parsing, completed }: Flight, cause: Error, status: string): void {
		// A standalone step may fail after its completion, when the Sync commits it.
		const index = Math.min(completed, steps.length - 1);
		const failed = steps[index] as Step;
		const { name } = this.#options;
		const code = 'code' in cause ? String(cause.code) : '';
		const error = postgresError(name, cause);
		const unexecuted = new Set(steps.slice(index));
		for (const { step, statement } of parsing)
			if (unexecuted.has(step)) this.#prepared.delete(statement);
		this.#guarded = [];
		// A changed table usually invalidates more than one statement.
		if (isStale(error)) this.#prepared.clear();
		// The server keeps the types of the parameters, and may reject values (22) or the text (42) for them.
		if (isStale(error) || /^[24]2/.test(code)) {
			failed.statement.revision += 1;
			failed.statement.parameterTypes = undefined;
		}
		this.#queue = [...steps.slice(index + 1), ...this.#queue];
		this.#isAborted = failed.role === 'inner' || failed.role === 'recover';
		for (const step of steps.slice(0, index)) this.#finish(step, undefined);
		this.#finish(failed, error);
		this.#skipAborted();
		// A timeout can hit COMMIT or ROLLBACK before it has begun.
		if (!this.#isAborted && status !== 'I') this.lose(cause);
	}

	#finish(step: Step, error: FlotillaError | undefined): void {
		const failure = this.#failure ?? error;
		this.#failure = step.settle === undefined ? failure : undefined;
		step.settle?.(failure);
	}
}

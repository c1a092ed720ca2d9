import {
	encodeParameters,
	type PostgresStatement,
	type StatementResponse,
	toParameter,
} from '@flotilla/postgres/protocol';
import type { SqlValue } from 'flotilla/engine';
import { describe } from 'flotilla/internal';
import { type DatabaseError, serialize } from 'pg-protocol';
import type {
	CommandCompleteMessage,
	DataRowMessage,
	ParameterDescriptionMessage,
	ReadyForQueryMessage,
	RowDescriptionMessage,
} from 'pg-protocol/dist/messages.js';
import { Parser } from 'pg-protocol/dist/parser.js';
import type { Backend } from './backend.ts';

/** The statements that are worth preparing. The columns of others, such as FETCH, may differ each time. */
const PLANNED = ['select', 'insert', 'update', 'delete', 'merge', 'with'];
const PREPARED_MAX = 2_000;

/** Ends a COPY that asks for input. The server ignores it at other times. */
const NO_INPUT = serialize.copyFail('a script has no input');
const EXECUTE_AND_SYNC = [serialize.execute(), NO_INPUT, serialize.sync()];

interface Description {
	columns: StatementResponse['description']['columns'];
	parameterTypes: readonly number[];
}

interface Prepared extends Description {
	readonly name: string;
}

interface Response extends Description {
	readonly rows: (string | null)[][];
	tag: string;
	error?: DatabaseError;
	/** `I` outside of a transaction. */
	status?: string;
}

/** The session of a PGlite over PostgreSQL's wire protocol, without any waiting. Methods throw the server's errors, and those of its backend. */
export class SynchronousSession {
	isInTransaction = false;
	/** Each user has its own prepared statements, because one text may name different tables. */
	user = '';
	readonly #backend: Backend;
	/** By text. Caching by template would let the history of the thread decide about plans, and so about row order. */
	#prepared = new Map<string, Prepared>();
	#names = 0;

	constructor(backend: Backend) {
		this.#backend = backend;
	}

	/** Runs statements without parameters. */
	script(text: string): void {
		this.#exchange(Buffer.concat([serialize.query(text), NO_INPUT]));
	}

	execute(statement: PostgresStatement, values: readonly SqlValue[]): StatementResponse {
		const description = this.#prepare(statement);
		const bind = serialize.bind({
			statement: description.name,
			values: encodeParameters(values.map(toParameter), { ...statement, ...description }),
		});
		const { rows, tag } = this.#exchange(Buffer.concat([bind, ...EXECUTE_AND_SYNC]));
		return { statement, description, rows, tag };
	}

	/** Prepares all statements again, because their tables may have changed. */
	forgetStatements(): void {
		this.#prepared.clear();
	}

	/** Returns a function to call after the server has returned to its current state, in which no transaction is open. */
	save(): () => void {
		const [prepared, names] = [new Map(this.#prepared), this.#names];
		return () => {
			this.#prepared = new Map(prepared);
			this.#names = names;
			this.isInTransaction = false;
		};
	}

	#prepare({ text, declaredTypes }: PostgresStatement): Prepared {
		const key = `${this.user} ${declaredTypes} ${text}`;
		const known = this.#prepared.get(key);
		if (known !== undefined) return known;
		const isKept = PLANNED.includes(describe(text, 'postgres').verb) && this.#names < PREPARED_MAX;
		const name = isKept ? `s${this.#names++}` : '';
		const { columns, parameterTypes } = this.#exchange(
			Buffer.concat([
				serialize.parse({ name, text, types: [...declaredTypes] }),
				serialize.describe({ type: 'S', name }),
				serialize.sync(),
			]),
		);
		const prepared = { name, columns, parameterTypes };
		if (isKept) this.#prepared.set(key, prepared);
		return prepared;
	}

	#exchange(request: Uint8Array): Response {
		const response = parse(this.#backend(request));
		this.isInTransaction = response.status !== 'I';
		if (response.error !== undefined) throw response.error;
		return response;
	}
}

function parse(bytes: Buffer): Response {
	const response: Response = { columns: [], parameterTypes: [], rows: [], tag: '' };
	new Parser().parse(bytes, (message) => {
		switch (message.name) {
			case 'parameterDescription':
				response.parameterTypes = (message as ParameterDescriptionMessage).dataTypeIDs;
				break;
			case 'rowDescription':
				response.columns = (message as RowDescriptionMessage).fields;
				break;
			case 'dataRow':
				response.rows.push((message as DataRowMessage).fields);
				break;
			case 'commandComplete':
				response.tag = (message as CommandCompleteMessage).text;
				break;
			case 'error':
				response.error ??= message as DatabaseError;
				break;
			case 'readyForQuery':
				response.status = (message as ReadyForQueryMessage).status;
		}
	});
	return response;
}

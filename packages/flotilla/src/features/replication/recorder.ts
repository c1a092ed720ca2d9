import type {
	ChangesetConnection,
	SqliteConnection,
	SqliteStatement,
	SqliteValue,
} from '../../database/sqlite/sqlite-connection.ts';
import { isSetBased } from '../../database/statements/set-based.ts';
import { nameAfter, statementsIn } from '../../sql/ddl.ts';
import { firstWordOf } from '../../sql/describe.ts';
import { codeOf, type Token } from '../../sql/lexer.ts';
import { replaced } from '../../sql/script.ts';
import { beginsWith } from '../../sql/tokens.ts';
import type { Step } from './entry.ts';
import { checkDropped, guardTables, unreplicable } from './schema-rules.ts';

/**
 * The connection on which transactions run. It records changes of the schema as SQL, and all others as rows, so
 * `random()` and the time have one result for all members.
 *
 * It also records `setBased` statements as SQL, but only under the first savepoint: a step cannot be cut when a later
 * one is rolled back. If their rows make a group too large, it is split until their transaction comes first.
 */
export class Recorder implements SqliteConnection {
	readonly #connection: ChangesetConnection;
	#steps: Step[] = [];
	#endChangeset: (() => Uint8Array) | undefined;
	#isGuarded = true;
	/** The savepoints since `start`, one for each transaction of the group. */
	#savepoints = 0;

	constructor(connection: ChangesetConnection) {
		this.#connection = connection;
	}

	get inTransaction(): boolean {
		return this.#connection.inTransaction;
	}

	start(): void {
		this.#steps = [];
		this.#isGuarded = true;
		this.#savepoints = 0;
		this.#record();
	}

	/** Returns the steps so far, and continues. Call it only under the first savepoint. */
	steps(): readonly Step[] {
		const steps = [...this.stop()];
		this.#record();
		return steps;
	}

	/** Returns the steps since `start`. Rows that were rolled back are not among them. */
	stop(): readonly Step[] {
		const end = this.#endChangeset;
		this.#endChangeset = undefined;
		const changeset = end?.();
		if (changeset !== undefined && changeset.length > 0) this.#steps.push(changeset);
		return this.#steps;
	}

	/** Stops after a failure too. */
	discard(): void {
		try {
			this.stop();
		} catch {
			// The rollback has removed a table of the changeset.
		}
		this.#steps = [];
	}

	prepare(sql: string): SqliteStatement {
		if (changesSchema(codeOf(sql, 'sqlite'))) {
			throw unreplicable('to change its schema in a transaction. Use a migration');
		}
		const statement = this.#connection.prepare(sql);
		if (isSetBased(sql)) {
			return withRun(statement, (values) => this.#runSetBased(sql, statement, values));
		}
		if (sql.startsWith('savepoint ')) return followedBy(statement, () => this.#savepoints++);
		if (sql.startsWith('rollback to ')) return followedBy(statement, () => this.#rolledBack());
		return statement;
	}

	exec(script: string): void {
		for (const { text: sql, tokens } of statementsIn(script, 'sqlite')) {
			const setting = connectionSetting(tokens);
			if (setting) throw unreplicable(`\`${setting}\`, which would reach only one member`);
			if (changesSchema(tokens)) this.#changeSchema(sql, tokens);
			else if (isSetBased(sql.replace(/;$/, ''))) {
				this.stop();
				this.#connection.exec(sql);
				this.#steps.push(sql);
			} else {
				this.#record();
				this.#connection.exec(sql);
			}
		}
		this.#record();
	}

	/** Does nothing: the connection continues to apply entries. */
	close(): void {}

	#record(): void {
		if (!this.#isGuarded) guardTables(this.#connection);
		this.#isGuarded = true;
		this.#endChangeset ??= this.#connection.recordChanges();
	}

	#runSetBased(sql: string, statement: SqliteStatement, values: readonly SqliteValue[]): number {
		if (this.#savepoints !== 1) return statement.run(values);
		this.stop();
		try {
			const changes = statement.run(values);
			if (changes > 0) this.#steps.push(this.#withLiterals(sql, values));
			return changes;
		} finally {
			this.#record();
		}
	}

	#withLiterals(sql: string, values: readonly SqliteValue[]): string {
		const quote = this.#connection.prepare('select quote(?1) as literal');
		const literals = values.map((value) => quote.all([value])[0]?.literal);
		const parameters = codeOf(sql, 'sqlite').filter(({ kind }) => kind === 'parameter');
		return replaced(
			sql,
			parameters.map((one) => ({ ...one, text: `(${literals[Number(one.value.slice(1)) - 1]})` })),
		);
	}

	/** Nothing precedes the first savepoint. After a later one, the open changeset leaves out what was rolled back. */
	#rolledBack(): void {
		if (this.#savepoints !== 1) return;
		this.discard();
		this.#record();
	}

	#changeSchema(sql: string, tokens: readonly Token[]): void {
		for (const kind of ['trigger', 'virtual table']) {
			const code = nameAfter(tokens, `create temp|temporary? ${kind}`);
			if (code) throw unreplicable(`the ${kind} ${code.name}. Do its work in the transactions`);
		}
		// A changeset knows one form of each table.
		this.stop();
		const before = this.#schemaVersion();
		this.#connection.exec(sql);
		if (this.#schemaVersion() === before) return;
		if (beginsWith(tokens, 'drop table')) checkDropped(this.#connection);
		this.#steps.push(sql);
		this.#isGuarded = false;
	}

	#schemaVersion(): unknown {
		return this.#connection.prepare('pragma schema_version').all([])[0]?.schema_version;
	}
}

function changesSchema(tokens: readonly Token[]): boolean {
	return ['create', 'alter', 'drop'].includes(firstWordOf(tokens));
}

/** Names a statement that outlasts the transaction, at one member only. `foreign_keys` has no effect in a transaction. */
function connectionSetting(tokens: readonly Token[]): string | undefined {
	if (beginsWith(tokens, 'attach')) return 'attach';
	const name = nameAfter(tokens, 'pragma')?.name;
	if (name === undefined || name === 'foreign_keys' || name === 'foreign_key_check')
		return undefined;
	return `pragma ${name}`;
}

function withRun(statement: SqliteStatement, run: SqliteStatement['run']): SqliteStatement {
	return { columns: statement.columns.bind(statement), all: statement.all.bind(statement), run };
}

function followedBy(statement: SqliteStatement, next: () => void): SqliteStatement {
	return withRun(statement, (values) => {
		const changes = statement.run(values);
		next();
		return changes;
	});
}

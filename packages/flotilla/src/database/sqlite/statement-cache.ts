import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { SqlResult, SqlRow, SqlStatement, SqlValue } from '../../host/database.ts';
import { hostLimits } from '../../host/limits.ts';
import { descriptionOf, textOf } from '../../sql/describe.ts';
import type { Description } from '../../sql/description.ts';
import { codeOf } from '../../sql/lexer.ts';
import { rejectReservedVerb, rejectUnportableValues } from '../statements/portable-statement.ts';
import type { SqliteConnection, SqliteStatement, SqliteValue } from './sqlite-connection.ts';

const noRows: readonly SqlRow[] = [];

/** Runs statements on one connection and caches their compiled form. */
export class StatementCache {
	readonly #connection: SqliteConnection;
	readonly #rejectsWrites: boolean;
	/** By the strings of the template, which saves building and hashing the text. */
	readonly #byTemplate: WeakMap<readonly string[], Compiled> = new WeakMap();
	/** The least recently used first. */
	readonly #byText: Map<string, Compiled> = new Map();
	#totalChanges: SqliteStatement | undefined;

	/**
	 * @param options.rejectsWrites Whether the connection could write and must be prevented from it.
	 */
	constructor(
		connection: SqliteConnection,
		{ rejectsWrites = false }: { readonly rejectsWrites?: boolean } = {},
	) {
		this.#connection = connection;
		this.#rejectsWrites = rejectsWrites;
	}

	/** @throws The errors of the connection, and `FLOTILLA_DATABASE_STATEMENT`. */
	execute(statement: SqlStatement): SqlResult {
		rejectUnportableValues(statement);
		if (statement.savepoint !== undefined) {
			this.#connection.exec(statement.strings.join(''));
			return { rows: noRows, changes: 0 };
		}
		const compiled = this.#compiled(statement.strings);
		checkPlaceholders(compiled, statement);
		if (!this.#rejectsWrites || compiled.onlyReads) return this.#run(compiled, statement);
		// Changing this setting makes SQLite recompile all statements, so it is used only where
		// necessary.
		this.#connection.exec('pragma query_only = on');
		try {
			return this.#run(compiled, statement);
		} finally {
			this.#connection.exec('pragma query_only = off');
		}
	}

	#run(compiled: Compiled, statement: SqlStatement): SqlResult {
		const result = this.#resultOf(compiled, statement);
		if (!statement.isRaw || compiled.resultKind === 'changes') return result;
		return { ...result, columns: compiled.compiled.columns() };
	}

	#resultOf({ compiled, resultKind, sql }: Compiled, statement: SqlStatement): SqlResult {
		const values = statement.values.map(toSqlite);
		// A large number that a statement stores in an integer column must fail it: see `runChecked`.
		const isTyped =
			statement.hasSchema && (resultKind === 'rows' || !statement.values.some(isLarge));
		const form = statement.isRaw ? 'raw' : isTyped ? 'typed' : 'plain';
		switch (resultKind) {
			case 'changes': {
				const changes = statement.values.some(isLarge)
					? this.#runChecked(sql, values)
					: compiled.run(values);
				return { rows: noRows, changes };
			}
			case 'rows':
				return { rows: compiled.all(values, form), changes: 0 };
			case 'changed rows': {
				const rows = compiled.all(values, form);
				return { rows, changes: rows.length };
			}
			case 'perhaps changed rows': {
				const before = this.#countChanges();
				const rows = compiled.all(values, form);
				return { rows, changes: this.#countChanges() === before ? 0 : rows.length };
			}
		}
	}

	/**
	 * Runs a statement, and fails if it stored a number beyond 2^53 - 1 in an integer column: SQLite
	 * accepts it, although it may be rounded already.
	 */
	#runChecked(sql: string, values: readonly SqliteValue[]): number {
		return this.#connection.prepare(`${sql}\nreturning *`).all(values).length;
	}

	#compiled(template: readonly string[]): Compiled {
		const known = this.#byTemplate.get(template);
		if (known !== undefined) return known;
		const sql = textOf(template, 'sqlite');
		const compiled = this.#byText.get(sql) ?? this.#compile(template, sql);
		this.#byText.delete(sql);
		this.#byText.set(sql, compiled);
		if (this.#byText.size > hostLimits.cachedStatements) {
			const [oldest] = this.#byText.keys();
			if (oldest !== undefined) this.#byText.delete(oldest);
		}
		this.#byTemplate.set(template, compiled);
		return compiled;
	}

	#compile(template: readonly string[], sql: string): Compiled {
		rejectReservedVerb(template, 'sqlite');
		const description = descriptionOf(template, 'sqlite');
		const marks = codeOf(sql, 'sqlite').filter(
			({ kind, value }) => kind === 'parameter' && value.startsWith('?'),
		);
		const own = marks.filter(({ value, end }) => value !== '?' && sql[end] === ' ').length;
		// SQLite would take the number of the parameter for a part of the text.
		if (own < template.length - 1) {
			throw new FlotillaError(
				'FLOTILLA_DATABASE_STATEMENT',
				'A statement has a parameter inside quotes or a comment. Remove the quotes; for `like`, put the % into the value.',
			);
		}
		const compiled = this.#connection.prepare(sql);
		return {
			compiled,
			sql,
			resultKind: resultKindOf(compiled, description),
			// On SQLite, the queries of `with` cannot write.
			onlyReads: description.verb === 'select',
			placeholders: marks.length - own,
		};
	}

	#countChanges(): unknown {
		this.#totalChanges ??= this.#connection.prepare('select total_changes() as total');
		return this.#totalChanges.all([])[0]?.total;
	}
}

interface Compiled {
	readonly compiled: SqliteStatement;
	readonly sql: string;
	readonly resultKind: ResultKind;
	/** Whether the statement certainly does not write. */
	readonly onlyReads: boolean;
	/** How many `?` it has that are no parameters of a template. */
	readonly placeholders: number;
}

/** SQLite would treat a placeholder without a value as null. */
function checkPlaceholders({ placeholders }: Compiled, { isRaw, values }: SqlStatement): void {
	if (placeholders === (isRaw ? values.length : 0)) return;
	throw new FlotillaError(
		'FLOTILLA_DATABASE_STATEMENT',
		isRaw
			? `A statement has ${placeholders} placeholders but ${values.length} values. On SQLite, write \`?\` for each value.`
			: 'A statement contains `?`. Put the value itself into the template instead.',
	);
}

type ResultKind = 'changes' | 'rows' | 'changed rows' | 'perhaps changed rows';

const writing: ReadonlySet<string> = new Set(['insert', 'replace', 'update', 'delete']);

/**
 * Determines the kind of result. SQLite does not report the number of changed rows for statements
 * with `returning`.
 */
function resultKindOf(compiled: SqliteStatement, description: Description): ResultKind {
	if (compiled.columns().length === 0) return 'changes';
	if (writing.has(description.verb)) return 'changed rows';
	return !description.isUnderstood && description.names.has('returning')
		? 'perhaps changed rows'
		: 'rows';
}

/** Whether a value is a number beyond 2^53 - 1, which only a real column can store. */
function isLarge(value: SqlValue): boolean {
	return typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER;
}

function toSqlite(value: SqlValue): SqliteValue {
	switch (typeof value) {
		case 'boolean':
			return value ? 1n : 0n;
		case 'number':
			// The driver binds a number as a real, and a column without a type would store it as one.
			return Number.isSafeInteger(value) ? BigInt(value) : value;
		case 'object':
			if (value === null) return null;
			if ('json' in value) return value.json;
			return 'integer' in value ? BigInt(value.integer) : (value as Uint8Array);
		default:
			return value;
	}
}

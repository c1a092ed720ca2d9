// Turns a file of another migration tool into migrations. Their checksums are stored, so the result for a file that
// can run must never change.

import type { Dialect } from '../../host/database.ts';
import { uncommented } from '../../sql/ddl.ts';
import { codeOf, type Token, tokenize } from '../../sql/lexer.ts';
import { replaced, type ScriptStatement, splitScript } from '../../sql/script.ts';
import { afterPhrase, beginsWith, hasPhrase, indexOfPhrase, isSyntax } from '../../sql/tokens.ts';
import type { Migration } from './migration.ts';
import { withoutDownSections } from './migration-sections.ts';

interface Part {
	sql: string;
	readonly transaction: boolean;
}

/**
 * Returns one migration, or several if PostgreSQL cannot run the file in one transaction. The last has the name.
 *
 * @throws {Error} It may have a section that undoes it, or it needs psql.
 */
export function migrationsOfFile(name: string, content: string): readonly Migration[] {
	const text = content.replaceAll('\r\n', '\n');
	const dialect = dialectOf(text);
	const script = withoutPsqlGuards(withoutDownSections(name, text, dialect), dialect)
		.split('--> statement-breakpoint')
		.map((chunk) => (isTerminated(chunk, dialect) ? chunk : `${chunk}\n;`))
		.join('');
	const statements = splitScript(script, dialect).filter(({ tokens }) => !isControl(tokens));
	if (statements.some(({ tokens }) => copiesFromInput(tokens))) {
		throw new Error(
			`'${name}' has COPY FROM stdin, which only psql can run. Use \`pg_dump --inserts\``,
		);
	}
	const parts = partsOf(statements, dialect);
	return parts.map(({ sql, transaction }, index) => ({
		name: index === parts.length - 1 ? name : `${name} (part ${index + 1})`,
		sql,
		...(!transaction && { transaction }),
	}));
}

/** A file does not say which engine it is for. It counts as PostgreSQL's, unless only SQLite can read it. Backslashes are for psql. */
function dialectOf(text: string): Dialect {
	const isReadable = (dialect: Dialect): boolean =>
		tokenize(text, dialect).every(({ kind, value }) => kind !== 'invalid' || value === '\\');
	return isReadable('postgres') || !isReadable('sqlite') ? 'postgres' : 'sqlite';
}

/** pg_dump writes the lines `\restrict KEY` and `\unrestrict KEY` for psql. */
function withoutPsqlGuards(text: string, dialect: Dialect): string {
	const guards = codeOf(text, dialect).flatMap((token, at, tokens) => {
		if (!isSyntax(token, '\\') || afterPhrase(tokens, at + 1, 'restrict|unrestrict') === -1)
			return [];
		const end = text.indexOf('\n', token.start);
		return { start: token.start, end: end === -1 ? text.length : end, text: '' };
	});
	return replaced(text, guards);
}

function isTerminated(chunk: string, dialect: Dialect): boolean {
	const last = codeOf(chunk, dialect).at(-1);
	return last === undefined || isSyntax(last, ';');
}

function isControl(tokens: readonly Token[]): boolean {
	return ['begin|commit transaction|work?', 'start transaction'].some(
		(phrase) => afterPhrase(tokens, 0, phrase) === tokens.length,
	);
}

function copiesFromInput(tokens: readonly Token[]): boolean {
	return beginsWith(tokens, 'copy') && hasPhrase(tokens, 'from stdin');
}

function partsOf(statements: readonly ScriptStatement[], dialect: Dialect): readonly Part[] {
	const parts: Part[] = [];
	/** The enum values that the last part adds. No statement can use them before it has committed. */
	let newValues: string[] = [];
	/** Each part starts with fresh settings, but needs those of the file, such as its search path. */
	let settings = '';
	for (const statement of statements) {
		const { text, tokens } = statement;
		const transaction = !hasPhrase(tokens, 'index concurrently');
		const added = newEnumValue(statement);
		const usesNewValue =
			added === undefined && newValues.some((value) => uncommented(text, dialect).includes(value));
		let part = parts.at(-1);
		if (
			part === undefined ||
			(tokens.length > 0 && (part.transaction !== transaction || usesNewValue))
		) {
			part = { sql: settings, transaction };
			parts.push(part);
			newValues = [];
		}
		part.sql += transaction ? text : repeatable(statement);
		if (added !== undefined) newValues.push(added);
		if (isSetting(tokens)) settings += `${lasting(uncommented(text, dialect), dialect)}\n`;
	}
	return parts.length === 0 ? [{ sql: '', transaction: true }] : parts;
}

/** Returns the value that `alter type` adds, as it is written between its quotes. */
function newEnumValue({ text, start, tokens }: ScriptStatement): string | undefined {
	if (!beginsWith(tokens, 'alter type') || !hasPhrase(tokens, 'add value')) return undefined;
	const value = tokens.find(({ kind }) => kind === 'string');
	const written = value && text.slice(value.start - start, value.end - start);
	return written?.startsWith("'") ? written.slice(1, -1) : undefined;
}

function isSetting(tokens: readonly Token[]): boolean {
	return (
		(beginsWith(tokens, 'set|reset') && !beginsWith(tokens, '_ constraints|transaction')) ||
		beginsWith(tokens, 'select pg_catalog? .? set_config')
	);
}

/** Turns `set local` into `set`. */
function lasting(setting: string, dialect: Dialect): string {
	const tokens = codeOf(setting, dialect);
	return beginsWith(tokens, 'set local') ? `set${setting.slice(tokens[1]?.end)}` : setting;
}

/** Without a transaction, a statement runs again after a crash. */
function repeatable({ text, start, tokens }: ScriptStatement): string {
	const at = indexOfPhrase(tokens, 'index concurrently') + 1;
	if (!beginsWith(tokens, 'create|drop') || afterPhrase(tokens, at + 1, 'if|on') !== -1)
		return text;
	const end = (tokens[at] as Token).end - start;
	const condition = beginsWith(tokens, 'create') ? ' if not exists' : ' if exists';
	return replaced(text, [{ start: end, end, text: condition }]);
}

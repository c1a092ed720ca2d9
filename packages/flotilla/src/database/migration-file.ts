// Turns a file of another migration tool into migrations. Their checksums are stored, so the result for a file that
// can run must never change.

import type { Migration } from './migration.ts';
import {
	replaceInCode,
	withoutComments,
	withoutConcurrently,
	withSemicolons,
} from './portable-sql.ts';

/** Begins the section that undoes a migration, for dbmate, goose, sql-migrate, node-pg-migrate, MyBatis, Play and tern. */
const DOWN_SECTION =
	/^--[ \t]*(?:migrate:down(?: \w+:\w+)*|\+(?:goose|migrate) down(?: notransaction)?|down migration|\/\/ ?@undo|!downs|-- create above \/ drop below ----)[ \t]*$/im;

/** A heading of one word, which may begin such a section for another tool. */
const UNKNOWN_SECTION = /^--[^\w\n]*(?:\w+[:.])?(?:down|undo|rollback|revert)[^\w\n]*$/im;

const SETTING =
	/^(?:set|reset|select\s+(?:pg_catalog\.)?set_config)\b(?!\s+(?:constraints|transaction)\b)/i;

/** pg_dump writes these commands for psql. */
const PSQL_GUARD = /^\\(?:un)?restrict \w+$/gm;

const TRANSACTION_CONTROL =
	/^(?:(?:begin|commit)(?:\s+(?:transaction|work))?|start\s+transaction)\s*;?$/i;

const NEW_ENUM_VALUE =
	/^alter\s+type\s.*?\sadd\s+value\s+(?:if\s+not\s+exists\s+)?'((?:[^']|'')*)'/is;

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
	const [up = ''] = content.replaceAll('\r\n', '\n').split(DOWN_SECTION);
	const [heading] = UNKNOWN_SECTION.exec(up) ?? [];
	if (heading !== undefined) {
		throw new Error(
			`'${name}' has the line '${heading}'. If the statements after it undo the migration, write '-- migrate:down'; otherwise reword the comment`,
		);
	}
	if (/^copy\s.*\sfrom stdin;$/im.test(up)) {
		throw new Error(
			`'${name}' has COPY FROM stdin, which only psql can run. Use \`pg_dump --inserts\``,
		);
	}
	const statements = up
		.replaceAll(PSQL_GUARD, '')
		.split('--> statement-breakpoint')
		.map((chunk) => (/(?:^|;)$/.test(codeOf(chunk)) ? chunk : `${chunk}\n;`))
		.join('');
	const parts = partsOf(
		withSemicolons(statements).filter((one) => !TRANSACTION_CONTROL.test(codeOf(one))),
	);
	return parts.map(({ sql, transaction }, index) => ({
		name: index === parts.length - 1 ? name : `${name} (part ${index + 1})`,
		sql,
		...(!transaction && { transaction }),
	}));
}

function partsOf(statements: readonly string[]): readonly Part[] {
	const parts: Part[] = [];
	/** The enum values that the last part adds. No statement can use them before it has committed. */
	let newValues: string[] = [];
	/** Each part starts with fresh settings, but needs those of the file, such as its search path. */
	let settings = '';
	for (const statement of statements) {
		const code = codeOf(statement);
		const transaction = withoutConcurrently(code) === code;
		const added = NEW_ENUM_VALUE.exec(code)?.[1];
		const usesNewValue = added === undefined && newValues.some((value) => code.includes(value));
		let part = parts.at(-1);
		if (
			part === undefined ||
			(!/^;?$/.test(code) && (part.transaction !== transaction || usesNewValue))
		) {
			part = { sql: settings, transaction };
			parts.push(part);
			newValues = [];
		}
		part.sql += transaction ? statement : repeatable(statement);
		if (added !== undefined) newValues.push(added);
		if (SETTING.test(code)) settings += `${code.replace(/^set\s+local\b/i, 'set')}\n`;
	}
	return parts.length === 0 ? [{ sql: '', transaction: true }] : parts;
}

/** Without a transaction, a statement runs again after a crash. */
function repeatable(statement: string): string {
	const creates = /^create\b/i.test(codeOf(statement));
	if (!creates && !/^drop\b/i.test(codeOf(statement))) return statement;
	return replaceInCode(
		statement,
		/\bindex\s+concurrently\b(?!\s+(?:if|on)\b)/,
		(words) => `${words} if ${creates ? 'not ' : ''}exists`,
	);
}

function codeOf(text: string): string {
	return withoutComments(text).trim();
}

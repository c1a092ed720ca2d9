// Turns a file of another migration tool into migrations. Their checksums are stored, so the result for a file that
// can run must never change.

import type { Migration } from './migration.ts';
import {
	replaceInCode,
	withoutComments,
	withoutConcurrently,
	withSemicolons,
} from './portable-sql.ts';

/** Begins the section that undoes a migration, for dbmate, goose and node-pg-migrate. */
const DOWN_SECTION = /^--\s*(?:migrate:down|\+goose down|down migration\s*$)/im;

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

/** Returns one migration, or several if PostgreSQL cannot run the file in one transaction. The last has the name. */
export function migrationsOfFile(name: string, content: string): readonly Migration[] {
	const [up = ''] = content.replaceAll('\r\n', '\n').split(DOWN_SECTION);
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
			part = { sql: '', transaction };
			parts.push(part);
			newValues = [];
		}
		part.sql += transaction ? statement : repeatable(statement);
		if (added !== undefined) newValues.push(added);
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

// Other migration tools keep a change and its undoing in one file, under headings in comments.

import type { Dialect } from '../../host/database.ts';
import { tokenize } from '../../sql/lexer.ts';

/** Begins the section that undoes a migration, for dbmate, goose, sql-migrate, node-pg-migrate, MyBatis, Play and tern. */
const DOWN =
	/^--[ \t]*(?:migrate:down(?: \w+:\w+)*|\+(?:goose|migrate) down(?: notransaction)?|down migration|\/\/ ?@undo|!downs|-- create above \/ drop below ----)[ \t]*$/i;

const UP =
	/^--[ \t]*(?:migrate:up(?: \w+:\w+)*|\+(?:goose|migrate) up(?: notransaction)?|up migration|!ups)[ \t]*$/i;

/** Other short headings, which may begin such sections for another tool. */
const UNKNOWN_DOWN = /^--\W*(?:\w+[:.])?(?:down|undo|rollback|revert)(?: migration)?\W*$/i;
const UNKNOWN_UP = /^--\W*(?:\w+[:. ]\W*)?ups?\W*$/i;

/**
 * Returns a file without the sections that undo it.
 *
 * @throws {Error} A comment may or may not be a heading.
 */
export function withoutDownSections(name: string, text: string, dialect: Dialect): string {
	let kept = '';
	/** The start of the section that runs; `undefined` within one that undoes. */
	let from: number | undefined = 0;
	for (const { kind, value, start } of tokenize(text, dialect)) {
		if (kind !== 'comment') continue;
		const beginsLine = start === 0 || text[start - 1] === '\n';
		if (from === undefined) {
			if (UP.test(value)) from = start;
			else if (UNKNOWN_UP.test(value)) throw unclear(name, value, 'up');
		} else if (beginsLine && DOWN.test(value)) {
			kept += text.slice(from, start);
			from = undefined;
		} else if ((beginsLine ? UNKNOWN_DOWN : DOWN).test(value)) throw unclear(name, value, 'down');
	}
	return from === undefined ? kept : kept + text.slice(from);
}

function unclear(name: string, comment: string, section: 'up' | 'down'): Error {
	const effect = section === 'up' ? 'are' : 'undo';
	return new Error(
		`'${name}' has the line '${comment}'. If the statements after it ${effect} the migration, write '-- migrate:${section}' at the start of the line; otherwise reword the comment`,
	);
}

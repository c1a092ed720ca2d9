import type { RecordedStatement } from './records.ts';

/** A statement, with the columns of its table if they are known. */
export type StatementWithColumns = Pick<RecordedStatement, 'statement' | 'columns'>;

const ONE_ROW =
	/^\s*insert\s[^(]*?(?:\(([^()]*)\))?\s*values\s*\(((?:[^()]|\([^()]*\))*)\)(?!\s*,)/i;

/**
 * Returns the values that an insert of one row may give to a column: one if the order of its columns is known, and otherwise all.
 * `undefined` stands for an unknown value, such as an expression or a default.
 *
 * @param column In lower case.
 */
export function insertedValues(
	{ statement, columns }: StatementWithColumns,
	column: string,
): readonly unknown[] {
	const text = statement.strings.reduce((all, part, index) => `${all}$${index}${part}`);
	return insertedTerms(text, column, columns).map((term) => {
		const [, place, string, number] = /^(?:\$(\d+)|'([^']*)'|(-?[\d.]+))$/.exec(term.trim()) ?? [];
		if (place !== undefined) return statement.values[Number(place) - 1];
		return number === undefined ? string : Number(number);
	});
}

/** Like `insertedValues`, but returns pieces of the text of an insert. An unknown one is empty. */
export function insertedTerms(
	text: string,
	column: string,
	columns?: readonly string[],
): readonly string[] {
	const [, names, row] = ONE_ROW.exec(text) ?? [];
	const terms = row?.match(/(?:'[^']*'|\([^()]*\)|[^,])+/g) ?? [''];
	const ofTable = columns?.length === terms.length ? columns : undefined;
	const order = names?.toLowerCase().replaceAll(/["\s]/g, '').split(',') ?? ofTable;
	return order === undefined ? terms : [terms[order.indexOf(column)] ?? ''];
}

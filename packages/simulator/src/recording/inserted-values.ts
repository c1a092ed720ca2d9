import type { RecordedStatement } from './records.ts';

const ONE_ROW =
	/^\s*insert\s[^(]*?(?:\(([^()]*)\))?\s*values\s*\(((?:[^()]|\([^()]*\))*)\)(?!\s*,)/i;

/**
 * Returns the values that an insert of one row may give to a column: one if it names its columns, and otherwise all.
 * `undefined` stands for an unknown value, such as an expression or a default.
 *
 * @param column In lower case.
 */
export function insertedValues(
	{ statement }: RecordedStatement,
	column: string,
): readonly unknown[] {
	const text = statement.strings.reduce((all, part, index) => `${all}$${index}${part}`);
	return insertedTerms(text, column).map((term) => {
		const [, place, string, number] = /^(?:\$(\d+)|'([^']*)'|(-?[\d.]+))$/.exec(term.trim()) ?? [];
		if (place !== undefined) return statement.values[Number(place) - 1];
		return number === undefined ? string : Number(number);
	});
}

/** Like `insertedValues`, but returns pieces of the text of an insert. An unknown one is empty. */
export function insertedTerms(text: string, column: string): readonly string[] {
	const [, names, row] = ONE_ROW.exec(text) ?? [];
	const terms = row?.match(/(?:'[^']*'|\([^()]*\)|[^,])+/g) ?? [''];
	if (names === undefined) return terms;
	return [terms[names.toLowerCase().replaceAll(/["\s]/g, '').split(',').indexOf(column)] ?? ''];
}

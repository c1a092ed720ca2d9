const ADD_COLUMN = /^alter table (\w+) add column ([^;]+);/gm;

/** The end of the last column in the platform's `create table`: a constraint of the table, or the closing parenthesis. */
const END_OF_COLUMNS = /,\s*(?:primary key|unique|check)\s*\(|\s*\)(?: without rowid)?;/;

/**
 * Moves each column that a script adds into the `create table` of an earlier script. SQLite parses its whole schema again
 * after each `alter table`, which is most of the cost of a new database. Only for the platform's scripts: a test shows that
 * their tables come out the same.
 */
export function withColumnsMerged(scripts: readonly string[]): readonly string[] {
	const merged: string[] = [];
	for (const script of scripts) {
		const rest = script.replaceAll(ADD_COLUMN, (statement, table: string, column: string) => {
			const head = `create table ${table} (`;
			const index = merged.findLastIndex((earlier) => earlier.includes(head));
			const creating = merged[index];
			if (creating === undefined) return statement;
			const start = creating.indexOf(head);
			const length = creating.slice(start).search(END_OF_COLUMNS);
			if (length === -1) return statement;
			const end = start + length;
			merged[index] = `${creating.slice(0, end)}, ${column}${creating.slice(end)}`;
			return '';
		});
		merged.push(rest);
	}
	return merged;
}

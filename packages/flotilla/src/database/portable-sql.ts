interface Rule {
	readonly pattern: RegExp;
	readonly instead: string;
}

/**
 * Makes a rule for a word in the place of a type: after a column name, or in a cast. As names, many
 * are fine.
 */
function type(words: string, instead: string): Rule {
	const afterName = `(?<=(?<![\\w$])(?!(?:${notNames})\\b)[a-z_]\\w*\\s+)`;
	return {
		pattern: new RegExp(
			`${afterName}\\b(?:${words})\\b(?!\\s*[.=])|::\\s*(?:${words})\\b|\\bas\\s+(?:${words})\\s*\\)`,
			'i',
		),
		instead,
	};
}

/** Words that cannot be column names. */
const notNames =
	'add|all|and|as|asc|between|by|case|check|column|columns|desc|distinct|drop|else|exists|from|group|' +
	'having|if|in|index|into|is|join|key|like|limit|not|null|on|or|order|references|rename|returning|' +
	'select|set|table|temp|temporary|then|to|union|unique|update|using|values|view|when|where';

/** Makes a rule for the name of a new column. */
function column(name: string, flags: string, instead: string): Rule {
	const types = 'text|bigint|double|boolean|jsonb|bytea';
	const before = '(?<=(?:^|[(,]|\\b(?:add|column|ADD|COLUMN)\\s)\\s*)';
	const after = `(?=\\s+(?:${types}|${types.toUpperCase()})\\b)`;
	return { pattern: new RegExp(`${before}(?:${name})${after}`, flags), instead };
}

/** Names that SQLite accepts and PostgreSQL reserves. */
const reservedNames =
	'analyze|any|array|asc|authorization|binary|both|cross|desc|do|end|fetch|for|full|grant|inner|' +
	'leading|left|like|natural|offset|only|outer|overlaps|right|similar|some|trailing|user|window|with';

/**
 * SQL that one of the two dialects lacks or interprets differently, and the portable replacement.
 */
const rules: readonly Rule[] = [
	{
		pattern:
			/\b(?:big|small)?serial\b|\bautoincrement\b|\bgenerated\s+(?:always|by\s+default)\s+as\s+identity\b/i,
		instead: 'a key of type text, such as a UUID',
	},
	type('int|integer|smallint|int2|int4|int8|tinyint|mediumint', '`bigint`'),
	type('blob', '`bytea`'),
	type('real|float|float4|float8|double(?!\\s+precision)', '`double precision`'),
	type('json', '`jsonb`'),
	type('varchar|char|character|nvarchar|clob|citext', '`text`'),
	type('bool', '`boolean`'),
	type('timestamp|timestamptz|datetime|date|time|interval', '`bigint` milliseconds'),
	type('numeric|decimal|money', '`bigint` of the smallest unit'),
	type('uuid', '`text`'),
	column(reservedNames, 'i', 'another name, or double quotes: PostgreSQL reserves it'),
	{
		pattern: new RegExp(
			`(?<=\\bcreate\\s+table\\s+(?:if\\s+not\\s+exists\\s+)?)(?:${reservedNames})\\b`,
			'i',
		),
		instead: 'another name, or double quotes: PostgreSQL reserves it',
	},
	// PostgreSQL would return `roomid`, which no property of a schema matches.
	column('[a-z]\\w*[A-Z]\\w*', '', 'snake_case: `room_id` becomes `roomId` in a row'),
	{
		pattern: /\bboolean\b[^,;)]*\bdefault\s+\(?\s*[01]\b/i,
		instead: '`true` or `false`',
	},
	{
		pattern:
			/\bnow\s*\(|\bcurrent_(?:timestamp|date|time)\b|\bunixepoch\s*\(|\b(?:date|time|datetime|julianday|strftime)\s*\(\s*'|\bgen_random_uuid\s*\(|\brandom(?:blob)?\s*\(/i,
		instead: 'a parameter of the statement that writes the row',
	},
	{ pattern: /\binsert\s+or\b|\breplace\s+into\b/i, instead: '`insert ... on conflict`' },
	{ pattern: /\bwithout\s+rowid\b|\)\s*strict\b/i, instead: 'a plain table' },
	{ pattern: /\bilike\b|\bglob\b/i, instead: '`lower(a) like lower(b)`' },
	{ pattern: /\bifnull\s*\(/i, instead: '`coalesce`' },
	{
		pattern:
			/\bcreate\s+(?:or\s+replace\s+)?(?:temp\s+|temporary\s+)?(?:trigger|function|procedure|virtual|type|domain|sequence|extension|schema|materialized)\b/i,
		instead: 'a table, an index or a view, or give the SQL for each dialect',
	},
	{
		pattern: /\bpragma\b|\bvacuum\b/i,
		instead: 'nothing: it cannot run in a transaction of both',
	},
	{ pattern: /\bconcurrently\b/i, instead: 'it for an index, with `transaction: false`' },
	{ pattern: /`/, instead: 'double quotes' },
];

/**
 * Finds SQL in a migration that one of the dialects would reject or interpret differently, and
 * describes it; `undefined` if there is none. Matches patterns instead of parsing SQL, so an engine
 * may still reject the rest.
 */
export function portabilityProblem(sql: string): string | undefined {
	const code = withoutTextsAndComments(sql);
	for (const { pattern, instead } of rules) {
		const found = pattern.exec(code);
		if (found !== null) return `'${found[0].trim()}' is not portable: use ${instead}`;
	}
	return undefined;
}

/**
 * Returns the first words of a statement that would end the surrounding transaction, if there is
 * one.
 */
export function transactionStatement(sql: string): string | undefined {
	const code = withoutTextsAndComments(sql);
	const hasBlocks = /\btrigger\b|\bbegin\s+atomic\b/i.test(code);
	for (const statement of code.split(';')) {
		const [found] =
			/^\s*(?:begin|start\s+transaction|commit|end|rollback|abort|savepoint|release|prepare\s+transaction)\b/i.exec(
				statement,
			) ?? [];
		const words = found?.trim().toLowerCase();
		// The body of a trigger is a block of statements, which also ends with this word.
		if (words !== undefined && !(hasBlocks && words === 'end')) return words;
	}
	return undefined;
}

/** Strings, quoted names and comments. */
const NO_CODE = /'(?:[^']|'')*'|"(?:[^"]|"")*"|--[^\n]*|\/\*[\s\S]*?\*\/|(\$\w*\$)[\s\S]*?\1/g;

/** Replaces strings by `''` and quoted names by `quoted_name`, and removes comments. */
export function withoutTextsAndComments(sql: string): string {
	return sql.replaceAll(NO_CODE, (found) =>
		found.startsWith("'") || found.startsWith('$')
			? "''"
			: found.startsWith('"')
				? 'quoted_name'
				: ' ',
	);
}

export function withoutComments(sql: string): string {
	return sql.replaceAll(NO_CODE, (found) => (/^[-/]/.test(found) ? ' ' : found));
}

/** Replaces each match of a pattern that begins outside of strings, quoted names and comments. Ignores case. */
export function replaceInCode(
	sql: string,
	{ source }: RegExp,
	replace: (found: string) => string,
): string {
	return sql.replaceAll(
		new RegExp(`${NO_CODE.source}|(${source})`, 'gi'),
		(found, _tag, code: string | undefined) => (code === undefined ? found : replace(code)),
	);
}

/** Turns `create index concurrently` and `drop index concurrently` into their forms for a transaction. */
export function withoutConcurrently(sql: string): string {
	return replaceInCode(sql, /\bindex\s+concurrently\b/, (words) => words.slice(0, 'index'.length));
}

/** Splits a script at its semicolons, and omits empty statements. */
export function statementsOf(sql: string): readonly string[] {
	const masked = sql.replaceAll(NO_CODE, (found) => '_'.repeat(found.length));
	return [...masked.matchAll(/[^;]+/g)]
		.map(({ 0: { length }, index }) => sql.slice(index, index + length))
		.filter((statement) => withoutComments(statement).trim() !== '');
}

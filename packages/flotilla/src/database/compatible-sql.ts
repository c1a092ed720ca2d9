import {
	statementsOf,
	withoutComments,
	withoutConcurrently,
	withPlainNames,
} from './portable-sql.ts';

/**
 * Finds a statement of a migration that may break running older versions, and describes it;
 * `undefined` if all are additions: new tables, views and types, nullable columns or ones with a default,
 * indexes that are not unique. Matches patterns instead of parsing SQL, and rejects every statement
 * that it does not know.
 *
 * @param schema The schema of the tables whose names have none.
 */
export function incompatibleStatement(sql: string, schema = 'public'): string | undefined {
	/** The tables that this migration creates. No older version uses them. */
	const created = new Set<string>();
	const ownSchema = new RegExp(`\\b${wordFor(schema)}\\.`, 'g');
	return statementsOf(withoutConcurrently(sql))
		.map((statement) => withoutComments(statement).replaceAll(/\s+/g, ' ').trim())
		.find((statement) => {
			const code = withPlainNames(statement, wordFor).toLowerCase().replaceAll(ownSchema, '');
			return !isAddition(code, created);
		});
}

/** The keywords of the patterns below that could be taken for the name of a column, or the reverse. */
const KEYWORD =
	/^(?:constraint|default|exclude|foreign|generated|if|inherits|not|null|on|only|primary|references|unique\w*|check\w*)$/;

/** Returns one word in lower case for a quoted name, which differs from those of other names and from keywords. */
function wordFor(quoted: string): string {
	if (/^[a-z_][a-z\d_]*$/.test(quoted) && !KEYWORD.test(quoted)) return quoted;
	return `quoted_${[...quoted].map((character) => character.codePointAt(0)).join('_')}`;
}

const name = '[\\w$]+(?:\\.[\\w$]+)?';
const newTable = new RegExp(`^create table (if not exists )?(${name}) ?(?:\\(|as )`);
/** No older version knows these objects, or reads these values before a newer one has written them. */
const newObject = new RegExp(
	`^(?:create (?:view|type|domain|sequence|schema|extension|function)|comment on|alter type ${name} add value) `,
);
const newIndex = new RegExp(`^create index (?:if not exists )?(?:${name} )?on `);
const newColumn = new RegExp(
	`^add (?:column (?:if not exists )?|(?!constraint |unique|primary |foreign |check|exclude ))${name} `,
);
/** Changes of one table, which are harmless if the migration creates the table. */
const changeOf = new RegExp(
	`^(?:alter table (?:if exists )?(?:only )?|insert into |create (?:trigger|policy) .*? on |create unique index (?:if not exists )?(?:${name} )?on )(${name})`,
);

function isAddition(statement: string, created: Set<string>): boolean {
	const table = newTable.exec(statement);
	if (table !== null) {
		const [, mayExist, made = ''] = table;
		// With `if not exists`, an older table may have the same name.
		if (mayExist === undefined) created.add(made);
		return !/\b(?:inherits|partition of)\b/.test(statement) && !restrictsOthers(statement, created);
	}
	const changed = changeOf.exec(statement)?.[1];
	if (changed !== undefined && created.has(changed)) return !restrictsOthers(statement, created);
	if (newObject.test(statement) || newIndex.test(statement)) return true;
	return addsColumns(statement) && !restrictsOthers(statement, created);
}

/** Whether a statement adds columns to a table, and rows without them can still be inserted. */
function addsColumns(statement: string): boolean {
	const changes = /^alter table (?:if exists )?(?:only )?\S+ (.*)$/.exec(statement)?.[1];
	if (changes === undefined) return false;
	return withoutParentheses(changes)
		.split(',')
		.map((change) => change.trim())
		.every(
			(change) =>
				newColumn.test(change) &&
				!/\b(?:unique|primary key|check|generated|constraint)\b/.test(change) &&
				(!/\bnot null\b/.test(change) || /\bdefault\b(?! null)/.test(change)),
		);
}

/** Whether a foreign key prevents older versions from deleting rows of a table that they know. */
function restrictsOthers(statement: string, created: ReadonlySet<string>): boolean {
	const keys = statement.matchAll(
		new RegExp(
			`\\breferences (${name})((?: ?\\([^)]*\\))?(?: (?:on|match|set|no|cascade|null|default|delete|update|action|restrict|full|simple))*)`,
			'g',
		),
	);
	return [...keys].some(
		([, table = '', rules = '']) =>
			!created.has(table) && !/\bon delete (?:cascade|set null|set default)\b/.test(rules),
	);
}

function withoutParentheses(text: string): string {
	const shorter = text.replaceAll(/\([^()]*\)/g, '');
	return shorter === text ? text : withoutParentheses(shorter);
}

import { withoutConcurrently, withoutTextsAndComments } from './portable-sql.ts';

/**
 * Finds a statement of a migration that may break running older versions, and describes it;
 * `undefined` if all are additions: new tables and views, nullable columns or ones with a default,
 * indexes that are not unique. Matches patterns instead of parsing SQL, and rejects every statement
 * that it does not know.
 */
export function incompatibleStatement(sql: string): string | undefined {
	/** The tables that this migration creates. No older version uses them. */
	const created = new Set<string>();
	return withoutTextsAndComments(withoutConcurrently(sql))
		.split(';')
		.map((statement) => statement.replaceAll(/\s+/g, ' ').trim().toLowerCase())
		.find((statement) => statement !== '' && !isAddition(statement, created));
}

const name = '(?:quoted_name|[\\w$]+)(?:\\.(?:quoted_name|[\\w$]+))?';
const newTable = new RegExp(`^create table (if not exists )?(${name}) ?(?:\\(|as )`);
const newView = new RegExp(`^create view ${name}`);
const newIndex = new RegExp(`^create index (?:if not exists )?(?:${name} )?on `);
const newColumn = new RegExp(
	// External spelling: SQL keywords.
	`^add (?:column (?:if not exists )?|(?!constraint |unique|primary |foreign |check|exclude ))${name} `,
);
/** Changes of one table, which are harmless if the migration creates the table. */
const changeOf = new RegExp(
	`^(?:alter table (?:if exists )?(?:only )?|insert into |create unique index (?:if not exists )?(?:${name} )?on )(${name})`,
);

function isAddition(statement: string, created: Set<string>): boolean {
	const table = newTable.exec(statement);
	if (table !== null) {
		const [, mayExist, made = ''] = table;
		// All quoted names look alike here, and an older table may have the same name.
		if (mayExist === undefined && !made.includes('quoted_name')) created.add(made);
		return !/\b(?:inherits|partition of)\b/.test(statement) && !restrictsOthers(statement, created);
	}
	const changed = changeOf.exec(statement)?.[1];
	if (changed !== undefined && created.has(changed)) return !restrictsOthers(statement, created);
	if (newView.test(statement) || newIndex.test(statement)) return true;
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

// Lists the names in a statement, according to PostgreSQL's own parser.
import type { Description } from 'flotilla/internal';
import { loadModule, parseSync } from 'libpg-query';

await loadModule();

/** Sorted lists without repetitions. */
export type Summary = Readonly<
	Record<'tables' | 'columns' | 'functions' | 'operators' | 'types' | 'strings', readonly string[]>
> & { readonly verb: string };

type Tree = { readonly [key: string]: Tree } & readonly Tree[];
type Sets = Record<Exclude<keyof Summary, 'verb'>, Set<string>>;

const VERBS: Readonly<Record<string, string>> = {
	SelectStmt: 'select',
	InsertStmt: 'insert',
	UpdateStmt: 'update',
	DeleteStmt: 'delete',
	MergeStmt: 'merge',
	CallStmt: 'call',
	DeclareCursorStmt: 'declare',
};

/** The parser turns syntax into calls of these functions of the server, which no schema can replace. */
const BEHIND_SYNTAX = new Set(['timezone', 'like_escape', 'similar_to_escape', 'overlaps']);

const BETWEEN: Readonly<Record<string, readonly string[]>> = {
	BETWEEN: ['>=', '<='],
	'BETWEEN SYMMETRIC': ['>=', '<='],
	'NOT BETWEEN': ['<', '>'],
	'NOT BETWEEN SYMMETRIC': ['<', '>'],
};

/** The library also accepts `interval $1`, which a server rejects. */
const TYPED_PARAMETER = 'a type before a parameter';

/** Returns `undefined` for invalid SQL, for several statements, and for verbs without expressions. */
export function summaryOfPostgres(text: string): Summary | undefined {
	let statements: readonly { readonly stmt: Tree }[];
	try {
		statements = parseSync(text).stmts as never;
	} catch {
		return undefined;
	}
	const [only] = statements;
	const verb = VERBS[Object.keys(only?.stmt ?? {})[0] ?? ''];
	if (only === undefined || statements.length > 1 || verb === undefined) return undefined;
	const sets = emptySets();
	visit(only.stmt, '', [], sets);
	return sets.types.has(TYPED_PARAMETER) ? undefined : summary(verb, sets);
}

export function summaryOfDescription(description: Description & { isUnderstood: true }): Summary {
	const sets = emptySets();
	const add = (
		set: Set<string>,
		names: readonly { schema: string | undefined; name: string }[],
	) => {
		for (const { schema, name } of names) set.add(qualified([schema, name]));
	};
	for (const { access, schema, name } of description.tables)
		sets.tables.add(`${access} ${qualified([schema, name])}`);
	add(sets.functions, description.functions);
	add(sets.operators, description.operators);
	add(sets.types, description.types);
	for (const column of description.columns) sets.columns.add(column);
	for (const text of description.strings) addWords(sets, text);
	return summary(description.verb, sets);
}

function emptySets(): Sets {
	const [tables, columns, functions, operators, types, strings] = Array.from(
		{ length: 6 },
		() => new Set<string>(),
	);
	return { tables, columns, functions, operators, types, strings } as Sets;
}

function summary(verb: string, sets: Sets): Summary {
	for (const name of BEHIND_SYNTAX) sets.functions.delete(name);
	// A precision decides between the two.
	if (sets.types.delete('float4')) sets.types.add('float8');
	const lists = Object.entries(sets).map(([name, set]) => [name, [...set].sort()]);
	return { verb, ...Object.fromEntries(lists) };
}

/** Only one word in a string matters: the one that means the time of the transaction. */
function addWords(sets: Sets, text: string): void {
	if (/\bnow\b/.test(text)) sets.strings.add('now');
}

function qualified(parts: readonly unknown[]): string {
	return parts.filter((part) => part !== undefined && part !== 'pg_catalog').join('.');
}

function nameIn(list: Tree | undefined): string {
	return qualified(list?.map((part) => part.String?.sval) ?? []);
}

/** @param queries The names that `with` has defined here. */
function visit(tree: unknown, kind: string, queries: readonly string[], sets: Sets): void {
	if (typeof tree !== 'object' || tree === null) return;
	const node = tree as Tree;
	const named = node.withClause?.ctes?.map((one) => one.CommonTableExpr as Tree) ?? [];
	const inScope = [...queries, ...named.map(({ ctename }) => String(ctename))];
	for (const [index, { ctequery }] of named.entries()) {
		const visible = node.withClause?.recursive ? inScope : inScope.slice(0, queries.length + index);
		visit(ctequery, '', visible, sets);
	}
	note(node, kind, inScope, sets);
	for (const [key, child] of Object.entries(node)) {
		if (key !== 'withClause' && key !== 'lockedRels' && key !== 'typmods')
			visit(child, key, inScope, sets);
	}
}

function note(node: Tree, kind: string, queries: readonly string[], sets: Sets): void {
	const table = (access: unknown, { schemaname, relname }: Tree = node.relation as Tree) =>
		sets.tables.add(`${access} ${qualified([schemaname, relname])}`);
	const setsColumns = (targets: Tree | undefined) => {
		for (const { ResTarget } of targets ?? []) sets.columns.add(String(ResTarget?.name));
	};
	switch (kind) {
		case 'RangeVar':
			if (node.schemaname || !queries.includes(String(node.relname))) table('read', node);
			break;
		case 'InsertStmt':
		case 'UpdateStmt':
		case 'DeleteStmt':
			table(VERBS[kind]);
			if (node.onConflictClause?.targetList) table('update');
			setsColumns(node.cols ?? node.targetList);
			setsColumns(node.onConflictClause?.targetList);
			break;
		case 'MergeStmt':
			for (const { MergeWhenClause: clause } of node.mergeWhenClauses ?? []) {
				const action = String(clause?.commandType).slice('CMD_'.length).toLowerCase();
				if (action !== 'nothing') table(action);
				setsColumns(clause?.targetList);
			}
			break;
		case 'ColumnRef':
			if (node.fields?.at(-1)?.String) sets.columns.add(String(node.fields.at(-1)?.String?.sval));
			break;
		case 'IndexElem':
			if (node.name) sets.columns.add(String(node.name));
			break;
		case 'JoinExpr':
			for (const column of node.usingClause ?? []) sets.columns.add(String(column.String?.sval));
			if (node.usingClause || node.isNatural) sets.operators.add('=');
			break;
		case 'FuncCall':
		case 'funccall':
			sets.functions.add(nameIn(node.funcname));
			break;
		case 'SQLValueFunction':
			sets.functions.add(
				String(node.op)
					.replaceAll(/^SVFOP_|_N$/g, '')
					.toLowerCase(),
			);
			break;
		case 'A_Expr':
			for (const name of BETWEEN[nameIn(node.name)] ?? [nameIn(node.name)])
				sets.operators.add(name);
			break;
		case 'SubLink':
			if (node.testexpr) sets.operators.add(nameIn(node.operName) || '=');
			break;
		case 'CaseExpr':
			if (node.arg) sets.operators.add('=');
			break;
		case 'SortBy':
			if (node.useOp) sets.operators.add(nameIn(node.useOp));
			break;
		case 'TypeCast':
			if (Number(node.arg?.ParamRef?.location) > Number(node.typeName?.location))
				sets.types.add(TYPED_PARAMETER);
			break;
		case 'typeName':
			// The parser adds some casts that the text lacks.
			if (Number(node.location) !== -1) sets.types.add(nameIn(node.names));
			break;
		case 'A_Const':
			addWords(sets, String(node.sval?.sval ?? ''));
	}
}

import type { SqlRow } from 'flotilla/engine';
import type { Recording } from '../../recording/recording.ts';
import {
	type HandlerRun,
	outermostOf,
	type RecordedStatement,
	statementsOf,
	writesOf,
} from '../../recording/records.ts';
import { parametersOf } from '../../recording/statements/identifiers.ts';
import { fieldKeyOf } from '../../recording/statements/known-table.ts';
import {
	namesTenant,
	type TenantTable,
	tenantOf,
	tenantTablesOf,
} from '../../recording/statements/tenant-tables.ts';
import { scalarsIn } from '../../recording/values.ts';
import type { Suspicion } from '../suspicion.ts';

/**
 * Finds statements without the caller's tenant that return or change the rows of another one.
 *
 * @see CWE-639, and API1 of the OWASP API Security Top 10: broken object level authorization
 */
export function tenantLeaks(recording: Recording): Suspicion[] {
	const tables = tenantTablesOf(recording);
	return tables.flatMap((table) => {
		// Callers with other scopes, such as operators, may be meant to see all tenants.
		const scopes = new Set(
			[...table.inserts, ...table.statements.filter(namesTenant)].map(scopeOf),
		);
		return table.statements
			.filter((one) => !namesTenant(one) && scopes.has(scopeOf(one)) && !checksScopes(runOf(one)))
			.flatMap((one) => {
				const insert =
					one.shape.verb === 'select' ? revealedBy(one, table) : overwrittenBy(one, table);
				return insert === undefined || isGranted(one, tables) ? [] : suspicionOf(one, insert);
			});
	});
}

/** A value of another tenant's row that is in the response to a client. */
interface Match {
	readonly insert: RecordedStatement;
	readonly value: unknown;
	/** Whether the handler may have dropped the row, and responded with a default that is equal by chance. */
	readonly mayBeDefault: boolean;
}

/** Returns the insert of another tenant's row that a query has passed on to its client. */
function revealedBy(query: RecordedStatement, table: TenantTable): RecordedStatement | undefined {
	// A default is the same for all rows.
	const varies = ({ value }: Match): boolean =>
		table.statements
			.filter((other) => other !== query && other.shape.text === query.shape.text)
			.filter((other) => runOf(other).name === runOf(query).name)
			.some((other) => isOtherAmount(matchesOf(other, table), value));
	return matchesOf(query, table).find((match) => !match.mayBeDefault || varies(match))?.insert;
}

function isOtherAmount(matches: readonly Match[], value: unknown): boolean {
	return matches.length > 0 && matches.every((match) => match.value !== value);
}

function matchesOf(query: RecordedStatement, table: TenantTable): readonly Match[] {
	const ofOthers = new Map<SqlRow, RecordedStatement>();
	for (const row of query.rows ?? []) {
		if (showsTenantOf(query, row)) continue;
		const insert = table.insertOfOther(query, row);
		if (insert !== undefined && table.ownRows(query, row) === 0) ofOthers.set(row, insert);
	}
	if (ofOthers.size === 0) return [];
	const { input, end } = outermostOf(runOf(query));
	const result = end !== undefined && 'result' in end ? end.result : [];
	const response = new Set(scalarsIn(result));
	const otherRows = statementsOf(runOf(query))
		.flatMap(({ rows = [] }) => rows)
		.filter((row) => !ofOthers.has(row));
	const known = new Set([input, ...otherRows].flatMap((one) => scalarsIn(one)));
	return [...ofOthers].flatMap(([row, insert]) =>
		Object.entries(row).flatMap(([column, value]) => {
			if (typeof value !== 'string' && typeof value !== 'number') return [];
			if (!response.has(value) || known.has(value)) return [];
			const mayBeDefault = typeof value === 'number' && showsTenantOf(insert, row);
			return mayBeDefault && !hasField(result, column, value)
				? []
				: { insert, value, mayBeDefault };
		}),
	);
}

/** Whether a response has the value of a column under the name of that column. */
function hasField(result: unknown, column: string, value: unknown): boolean {
	return Object.entries(result ?? {}).some(
		([field, own]) => own === value && fieldKeyOf(field) === fieldKeyOf(column),
	);
}

/** Returns the insert of another tenant's row, if a write has changed more rows than its own tenant has with those keys. */
function overwrittenBy(
	write: RecordedStatement,
	table: TenantTable,
): RecordedStatement | undefined {
	const { shape, transaction, changes = 0 } = write;
	if (shape.target !== table.name || shape.verb === 'insert') return undefined;
	const insert = table.insertOfOther(write);
	if (insert === undefined || changes <= table.ownRows(write)) return undefined;
	return writesOf(transaction).includes(write) ? insert : undefined;
}

/**
 * Whether the handler has found the same key among the rows of its tenant, as in a table of shares. That proves nothing if
 * another tenant has that key there too.
 */
function isGranted(statement: RecordedStatement, tables: readonly TenantTable[]): boolean {
	const keys = parametersOf(statement);
	const isAmbiguous = (check: RecordedStatement): boolean =>
		tables.some((table) => table.statements.includes(check) && table.insertOfOther(check));
	return statementsOf(runOf(statement))
		.filter(({ order }) => order < statement.order)
		.filter(({ rows = [] }) => rows.length > 0)
		.filter((one) =>
			namesTenant(one) ? !isAmbiguous(one) : one.rows?.every((row) => showsTenantOf(one, row)),
		)
		.flatMap((one) => [...parametersOf(one), ...scalarsIn(one.rows)])
		.some((value) => keys.includes(String(value)));
}

function showsTenantOf(statement: RecordedStatement, row: SqlRow): boolean {
	return Object.values(row).includes(tenantOf(statement) as string);
}

function checksScopes({ handler }: HandlerRun): boolean {
	return /\bscopes\b|principal\.claims/.test(String(handler));
}

/** The `auth` of the client's call that has led to a statement, also through events and jobs. */
function scopeOf(statement: RecordedStatement): string | undefined {
	let run = runOf(statement);
	while (run.cause !== undefined) run = run.cause.run;
	return run.operation?.auth;
}

/** A statement with a tenant always has one. */
function runOf({ transaction }: RecordedStatement): HandlerRun {
	return transaction.run as HandlerRun;
}

function suspicionOf(statement: RecordedStatement, insert: RecordedStatement): Suspicion {
	const run = runOf(statement);
	const isQuery = statement.shape.verb === 'select';
	const caller = `'${tenantOf(statement)}'`;
	const access = isQuery ? `showed ${caller}` : `let ${caller} change`;
	return {
		check: 'tenant-leak',
		name: `${run.name} ${isQuery ? 'returns' : 'changes'} the data of another tenant`,
		summary: `${run.name} ${access} a row of '${insert.shape.target}' that belongs to '${tenantOf(insert)}'.`,
		lines: [
			{ role: 'inserted', sites: [insert.site, insert.transaction.site], isOwn: false },
			{
				role: isQuery ? 'read' : 'changed',
				sites: [statement.site, statement.transaction.site],
				isOwn: true,
			},
		],
		remedy:
			'Add `currentTenant()` to the condition of the statement, or check that a policy applies to it.',
		runs: [runOf(insert), run],
		atMs: statement.transaction.committedMs ?? statement.atMs,
	};
}

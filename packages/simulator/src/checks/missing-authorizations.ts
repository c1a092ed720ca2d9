import { isDeclaredError } from 'flotilla';
import { assignedValue } from '../recording/assignments.ts';
import { bindingsOf } from '../recording/bindings.ts';
import { concernSameRows, isKeyColumn, namesRows } from '../recording/identifiers.ts';
import type { Recording } from '../recording/recording.ts';
import {
	errorOf,
	type HandlerRun,
	hasSucceeded,
	outermostOf,
	type RecordedStatement,
	tableOf,
	writesOf,
} from '../recording/records.ts';
import { fieldKeyOf } from '../recording/used-columns.ts';
import { isDenial, isStateColumn, scalarsIn } from '../recording/values.ts';
import type { Suspicion } from './suspicion.ts';

/** The call of a signed-in client, with the statements of its handler and of its steps. */
interface Call {
	readonly run: HandlerRun;
	readonly caller: string;
	readonly statements: readonly RecordedStatement[];
	/** Whether it has called another service or a server, which may have decided about the caller. */
	readonly asksOthers: boolean;
}

/** A column such as `closed_by` only notes the caller. Any other makes the row theirs, as when a driver takes a trip. */
const AUDIT_COLUMN =
	/^(?!claimed|taken|assigned|accepted|reserved|held|locked|booked|bought)\w+by$/i;

/** A table whose rows only note who has done what. */
const HISTORY = /(?:^|_)(?:logs?|audits?|history|trail|activity|timeline)(?:_|$)/;

/** An error that says that somebody else was faster, and not that the row is private. */
const OCCUPIED = /already|taken|claimed|assigned|locked|held|busy|conflict|in_?use/i;
/** `principal.subject`, or a variable that may hold it. */
const CALLER = '(?<![.\\w])(?:[\\w.]*subject|(?!null|undefined)\\w+)(?![.?\\w])';

const SET_BY_ANYBODY = /flag|report|review|dispute/i;
const SECRET_COLUMN = /token|secret|code|hash/;

/** As in `mayEdit(principal, row)`, but not in the parameters `{ principal, errors }`. */
const PRINCIPAL_AS_ARGUMENT = /\bprincipal\s*(?:,[^{}]*)?\)/;

/**
 * Finds commands that let a user change the state of somebody else's row, although another operation with the same scope
 * rejects such a caller.
 *
 * @see CWE-639, and API1 of the OWASP API Security Top 10: broken object level authorization
 */
export function missingAuthorizations({ runs, transactions, sources }: Recording): Suspicion[] {
	const calls = callsOf(runs);
	const subjects = new Set<unknown>(calls.map(({ caller }) => caller));
	const strictCalls = calls.filter((call) => rejectsOtherUser(call, subjects));
	// Any text of a row may be the name of a user, but only an app that knows its callers can reject one for that.
	if (strictCalls.length === 0 || !sources.has(/principal/i)) return [];
	const inserts = Map.groupBy(
		transactions.flatMap(writesOf).filter(({ shape }) => shape.verb === 'insert'),
		tableOf,
	);
	return calls.flatMap((call) => {
		const write = changeOf(call);
		if (write === undefined || mayHaveDecided(call, write, subjects) || usesCaller(call, write))
			return [];
		const creation = inserts
			.get(tableOf(write))
			?.findLast((one) => one.order < write.order && concernSameRows(write, one));
		const reads = call.statements.filter(
			(one) => one.order < write.order && concernSameRows(write, one),
		);
		const owners = scalarsIn([reads.map(({ rows }) => rows), creation?.statement.values]).filter(
			(value) => subjects.has(value),
		);
		if (owners.length === 0 || owners.includes(call.caller)) return [];
		const isPersonal = creation !== undefined && isOwnRowOf(creation, call.run.operation?.auth);
		const siblings = strictCalls.filter((other) => isSibling(other, call));
		const strict =
			siblings.find((other) => sharesTable(other, write)) ?? (isPersonal ? siblings[0] : undefined);
		return strict === undefined ? [] : suspicionOf(call, write, owners, strict);
	});
}

function callsOf(runs: readonly HandlerRun[]): readonly Call[] {
	return [...Map.groupBy(runs, outermostOf)].flatMap(([run, family]) => {
		const caller = run.principal?.subject;
		if (caller === undefined || run.cause !== undefined || run.operation === undefined) return [];
		const statements = family
			.filter(({ service }) => service === run.service)
			.flatMap(({ transactions }) => transactions.flatMap((one) => one.statements))
			.filter(({ shape }) => !shape.isPlatform);
		const asksOthers = family.some(({ actions }) =>
			actions.some(({ kind }) => kind === 'call' || kind === 'fetch'),
		);
		return { run, caller, statements, asksOthers };
	});
}

/** The first write of a successful command, if it deletes a row or changes its state. */
function changeOf({ run, statements }: Call): RecordedStatement | undefined {
	const write = statements.find((one) => writesOf(one.transaction).includes(one));
	if (write === undefined || !hasSucceeded(run) || !namesRows(write)) return undefined;
	const { verb, assigned } = write.shape;
	const setsState = assigned
		.filter(isStateColumn)
		.map((column) => assignedValue(write, column))
		.some((value) => typeof value === 'string' && !SET_BY_ANYBODY.test(value));
	return verb === 'delete' || (verb === 'update' && setsState) ? write : undefined;
}

/** Whether the handler may have a rule that admits other users: for admins, for shared rows, or for the holder of a token. */
function mayHaveDecided(
	{ run, statements, asksOthers }: Call,
	write: RecordedStatement,
	subjects: ReadonlySet<unknown>,
): boolean {
	const code = String(run.handler);
	if (asksOthers || /\bscopes\b|principal\.claims/.test(code)) return true;
	const mayCompare = code.includes('subject');
	const passedOn = scalarsIn(write.transaction.actions.map(({ input }) => input));
	return statements
		.filter(({ order }) => order <= write.order)
		.some(({ shape, rows = [], used }) => {
			if (SECRET_COLUMN.test(shape.condition)) return true;
			const cells = shape.verb === 'select' ? rows.flatMap(Object.entries) : [];
			return cells.some(([column, value]) => {
				if (!subjects.has(value)) return false;
				// Nothing shows which columns the caller of a query library uses.
				if (used === undefined) return mayCompare || PRINCIPAL_AS_ARGUMENT.test(code);
				return used.has(column) && (mayCompare || !passedOn.includes(value));
			});
		});
}

/** Whether the handler has looked for its caller, or has stored it as more than a note. */
function usesCaller({ run, caller, statements }: Call, write: RecordedStatement): boolean {
	const isRead = statements.some(
		({ order, rows }) => order < write.order && scalarsIn(rows).includes(caller),
	);
	const uses = statements.flatMap(({ statement, shape }) =>
		bindingsOf(statement)
			.filter(({ value }) => value === caller)
			.map((use) => ({ ...use, shape })),
	);
	if (isRead) return true;
	if (uses.length === 0)
		return statements.some(({ transaction }) =>
			transaction.actions.some(({ input }) => scalarsIn(input).includes(caller)),
		);
	const isNote = uses.every(
		({ role, column, shape }) =>
			role !== 'selecting' &&
			(AUDIT_COLUMN.test(column) || (shape.verb === 'insert' && HISTORY.test(shape.target ?? ''))),
	);
	// Then only an error that it declares, and never throws, says that not everybody may call it.
	const denials = [...(run.operation?.errors.keys() ?? [])].filter(isDenial);
	return !isNote || denials.every((code) => String(run.handler).includes(code));
}

/** Whether a caller with this scope has inserted a row as their own, and not only as its `created_by`. */
function isOwnRowOf(
	{ statement, transaction }: RecordedStatement,
	scope: string | undefined,
): boolean {
	const { operation, principal } = transaction.run ? outermostOf(transaction.run) : {};
	return (
		operation?.auth === scope &&
		bindingsOf(statement).some(
			({ value, column }) => value === principal?.subject && !AUDIT_COLUMN.test(column),
		)
	);
}

function isSibling({ run: one }: Call, { run: other }: Call): boolean {
	return one.address !== other.address && one.operation?.auth === other.operation?.auth;
}

function sharesTable(
	{ run, statements }: Call,
	{ shape, transaction }: RecordedStatement,
): boolean {
	const { tables = [] } = statements.at(-1)?.shape ?? {};
	return run.service === transaction.service && tables.includes(shape.target as string);
}

/** Whether a call was rejected because the row of its last statement belongs to somebody else. */
function rejectsOtherUser(
	{ run, caller, statements }: Call,
	subjects: ReadonlySet<unknown>,
): boolean {
	const error = errorOf(run.end);
	const last = statements.at(-1);
	if (!isDeclaredError(error) || last === undefined) return false;
	const isNamedSo = isDenial(error.code) || /not_?found|unknown/i.test(error.code);
	if (!isNamedSo && (OCCUPIED.test(error.code) || !comparesOnlyOwner(run, last, subjects)))
		return false;
	const values = scalarsIn(last.rows);
	if (values.length > 0) return !values.includes(caller) && values.some((one) => subjects.has(one));
	const keys = bindingsOf(last.statement).filter(
		({ role, value }) => role === 'selecting' && value !== run.principal?.tenant,
	);
	// A workload also sends the names of users as ids.
	const given = scalarsIn(run.input);
	const isOtherId = ({ value, column }: (typeof keys)[number]): boolean =>
		value !== caller && (given.includes(value) || isKeyColumn(column));
	if (given.includes(caller) && !keys.some(isOtherId)) return false;
	// The caller may only have no row yet, such as a profile.
	const namesOtherKey = keys.some(
		({ value, column }) => value !== caller && (column !== '' || typeof value === 'string'),
	);
	return (namesOtherKey || isDenial(error.code)) && keys.some(({ value }) => value === caller);
}

/** Whether a handler has used nothing of a row but its owner, which it compares with the caller. */
function comparesOnlyOwner(
	{ handler }: HandlerRun,
	{ rows = [], used }: RecordedStatement,
	subjects: ReadonlySet<unknown>,
): boolean {
	const [only, ...others] = rows.flatMap(Object.entries).filter(([column]) => used?.has(column));
	if (only === undefined || others.length > 0 || !subjects.has(only[1])) return false;
	const owner = `[\\w?]+\\.${RegExp.escape(fieldKeyOf(only[0]))}\\b`;
	const comparison = new RegExp(`${owner} ?!==? ?${CALLER}|${CALLER} ?!==? ?${owner}`);
	return comparison.test(fieldKeyOf(String(handler)));
}

function suspicionOf(
	{ run, caller, statements }: Call,
	write: RecordedStatement,
	owners: readonly unknown[],
	strict: Call,
): Suspicion {
	const read = statements.find((one) => one.order < write.order && concernSameRows(write, one));
	const names = [...new Set(owners)].map((owner) => `'${owner}'`).join(' and ');
	return {
		check: 'missing-authorization',
		name: `${run.name} lets a caller change the data of another`,
		summary: `${run.name} let '${caller}' change a row of '${write.shape.target}' that belongs to ${names}. ${strict.run.name} has the same scope, and rejects such a caller.`,
		lines: [
			{ role: 'read', sites: [read?.site], isOwn: true },
			{ role: 'changed', sites: [write.site, write.transaction.site], isOwn: true },
			{ role: 'rejected', sites: [errorOf(strict.run.end) as Error], isOwn: false },
		],
		remedy: 'Compare the owner of the row with `principal.subject`.',
		runs: [run, strict.run],
		atMs: write.transaction.committedMs as number,
	};
}

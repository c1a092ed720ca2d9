import { linesOf, type SourceLine } from '../recording/call-site.ts';
import { changedBy } from '../recording/changed-columns.ts';
import { type HandlerRun, type RecordedStatement, statementsOf } from '../recording/records.ts';
import { resultFieldsOf } from '../recording/result-fields.ts';
import type { Sources } from '../recording/sources.ts';
import { mentions } from '../recording/sql-shape.ts';
import { fieldKeyOf } from '../recording/used-columns.ts';
import type { Cancellation } from './cancellations.ts';

/** The most lines of a chain of calls that are searched in each direction. */
const CHAIN_LINES = 8;

/** Whether the code of a handler uses none of the changed columns of its only query, although a library has loaded them. */
export function ignoresChange(
	query: RecordedStatement,
	{ write, state }: Cancellation,
	sources: Sources,
): boolean {
	const run = query.transaction.run as HandlerRun;
	const handler = run.handler ?? run.subscriber;
	if (typeof handler !== 'function' || !query.original.isRaw || !isOnlyQuery(query)) return false;
	const [code, fields] = [String(handler), resultFieldsOf(handler)];
	// A helper may get the states that it accepts.
	if (fields === undefined || code.toLowerCase().includes(state.toLowerCase())) return false;
	// Any other field may be a method of an entity, such as `isOpen`.
	const columns = new Set(Object.keys(query.rows?.[0] ?? {}).map(fieldKeyOf));
	const isUsed = (column: string): boolean =>
		fields.has(fieldKeyOf(column)) || mentions(query.shape.condition, column);
	return (
		fields.isSubsetOf(columns) &&
		!changedBy(write).some(isUsed) &&
		reachesHandlerUnread(query, code, sources)
	);
}

function isOnlyQuery(query: RecordedStatement): boolean {
	const [first, second] = statementsOf(query.transaction.run as HandlerRun).filter(
		({ shape }) => !shape.isPlatform && shape.target === undefined,
	);
	return first === query && second === undefined;
}

/** Whether the functions between a query and its handler only return its result. */
function reachesHandlerUnread(
	{ site }: RecordedStatement,
	code: string,
	sources: Sources,
): boolean {
	const lines = linesOf(site);
	// The code of the handler has lost its types, so the declaration may differ.
	const isInHandler = (line: SourceLine): boolean =>
		/=\s*await\b/.test(statementAt(line, sources)) &&
		code.includes(sources.textFrom(line, 1).replace(/^.*?=\s*(?=await\b)/, ''));
	const handlerIndex = lines.findIndex(isInHandler);
	const mayRead = (line: SourceLine): boolean =>
		/\bawait\b|\.then\b/.test(statementAt(line, sources).replace(/^return await\b/, ''));
	return handlerIndex >= 0 && !lines.slice(0, handlerIndex).some(mayRead);
}

/** The text of a line, with the other lines of its chain of calls. */
function statementAt({ url, line }: SourceLine, sources: Sources): string {
	const continues = (number: number): boolean =>
		sources.textFrom({ url, line: number }, 1).startsWith('.');
	let [first, last] = [line, line];
	while (first > Math.max(1, line - CHAIN_LINES) && continues(first)) first--;
	while (last < line + CHAIN_LINES && continues(last + 1)) last++;
	return sources.textFrom({ url, line: first }, last - first + 1);
}

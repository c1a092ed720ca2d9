import { fullStackOf } from '../kernel/full-stack.ts';
import { isSameLine, linesOf, ownLinesOf } from './call-site.ts';
import type { RecordedStatement } from './records.ts';
import type { Sources } from './sources.ts';

/** Such as `(t) => orders(t).find(id)`. */
const ONE_CALL =
	/^(?:async\s*)?\(?\w+\s*\)?\s*=>\s*(?:await )?(?!.*(?:=>|\bawait\b))[\w.]+\(.*\)$/s;

/** A function that returns the result of its query, or the first row of it, without looking at it. */
const RETURNS_RESULT =
	/^(?:return await (?![^;]*\bawait\b)[^;{}]*;|const \[?(\w+)\]? = await (?![^;]*\bawait\b)[^;]*;\s*return \1(?:\[0\])?(?: \?\? null)?;)\s*\}/;

/** Except on promises that have no rows. */
const THEN =
	/\.then\((?<!\b(?:(?:fetch|import|call\.[\w.]+)\((?:[^()]|\([^()]*\))*\)|Promise\.resolve\(\))\s*\.then\()/;

/** On a query of Kysely. */
const THEN_ON_QUERY = /\.execute\w*\(\)\s*\.then\(/;

/** Enough for the query of a repository, with one call on each line. */
const LINES_MAX = 16;

/**
 * Whether `read` returns the rows of a query library's statement before any code of the app has looked at them. A library
 * copies its rows, so unlike those of a template they cannot be watched from the start.
 *
 * @param work The callback of `read`.
 */
export function isPassedOn(query: RecordedStatement, work: unknown, sources: Sources): boolean {
	const callers = linesOf(query.transaction.site);
	if (!ONE_CALL.test(String(work)) || callers.length === 0) return false;
	// No stack shows a function that waits in this way, and an injected repository may be in any file.
	const involved = [...callers, ...(query.transaction.bindings ?? []).flatMap(linesOf)];
	if (involved.some(({ url }) => sources.find(THEN, url)) || sources.has(THEN_ON_QUERY))
		return false;
	const awaiting = ownLinesOf(query.site).filter(
		(line) => !callers.some((caller) => isSameLine(caller, line)),
	);
	// Other libraries may send a statement from a later tick, whose stack lacks the functions that await it.
	if (awaiting.length === 0) return fullStackOf(query.site).includes('/kysely/');
	return awaiting.every((line) => RETURNS_RESULT.test(sources.textFrom(line, LINES_MAX)));
}

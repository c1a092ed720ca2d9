import {
	type CallSite,
	isSameLine,
	ownLinesOf,
	type SourceLine,
} from '../../recording/call-site.ts';
import type { Recording } from '../../recording/recording.ts';
import type { RecordedTransaction } from '../../recording/records.ts';
import type { Sources } from '../../recording/sources.ts';
import type { Suspicion } from '../suspicion.ts';
import { outlineOf } from './statement-outline.ts';

const PREFIX = String.raw`(?:if ?\(.*\) |else )?(?:void )?`;

/** Such as `db(t)`, or `this.db` for a getter. */
const CLIENT = String.raw`[\w.#]+(?:\([\w.#]*\))?`;

/** Kysely does nothing without `execute`, even if it is awaited. */
const OF_KYSELY = String.raw`(?:(?:const \w+(?:: \w+)? = )?await )?${CLIENT}\s*\.(?:insertInto|updateTable|deleteFrom)\(`;
const OF_OTHERS = String.raw`${CLIENT}(?:\s*\.\w+)?\s*\.(?:insert|update|delete|create|upsert)(?:Many)?\(`;
const BEGINS_WRITE = new RegExp(String.raw`^[\t ]*${PREFIX}(?:${OF_KYSELY}|${OF_OTHERS})`, 'gm');

/** The outlines of writes that do nothing. */
const KYSELY = String.raw`${OF_KYSELY}\)(?:\.(?!execute|stream|compile)[\w$]+\(\))*`;
const DRIZZLE = String.raw`${CLIENT}\.(?:insert\(\)\.values|update\(\)\.set|delete)\(\)(?:\.(?:from|where|returning|onConflict\w+)\(\))*`;
const PRISMA = String.raw`${CLIENT}\.\w+\.(?:create|update|upsert|delete)(?:Many)?\(\)`;
const UNEXECUTED = new RegExp(`^${PREFIX}(?:${KYSELY}|${DRIZZLE}|${PRISMA})$`);

/** Enough for a write with one column on each line. */
const LINES_MAX = 60;
/** Enough for the end of the code above a statement and its comments. */
const LINES_BEFORE = 8;

/**
 * Finds writes of query libraries that lack their `await` or `execute`. Such a query is lazy, so no statement shows it. The
 * text of the app has the suspects, and a call of `db(t)` from such a line proves that it builds a query.
 */
export function unexecutedQueries({ transactions }: Recording, sources: Sources): Suspicion[] {
	// The search reads every file of the app, and only an app with a query library needs it.
	if (!transactions.some(({ bindings = [] }) => bindings.length > 0)) return [];
	const suspects = suspectLinesOf(sources);
	if (suspects.length === 0) return [];
	return transactions.flatMap((transaction) => {
		const { run, committedMs } = transaction;
		if (run === undefined || committedMs === undefined) return [];
		return unexecutedIn(transaction, suspects).map((site) => ({
			check: 'unexecuted-query',
			name: `${run.name} builds a write that it never executes`,
			isCertain: true,
			summary: `${run.name} built a write with its query library, and committed without sending it.`,
			lines: [{ role: 'built', sites: [site], isOwn: true }],
			remedy: 'Await the query. With Kysely, end it with `.execute()` too.',
			runs: [run],
			atMs: committedMs,
		}));
	});
}

/** The statements in the text of an app that look like such a write. */
export function suspectLinesOf(sources: Sources): readonly SourceLine[] {
	return sources.matchesInApp(BEGINS_WRITE).filter((line) => isUnexecuted(line, sources));
}

function isUnexecuted({ url, line }: SourceLine, sources: Sources): boolean {
	const [top] = sources.withCommentsAbove({ url, line });
	const first = Math.max(1, (top?.line ?? line) - LINES_BEFORE);
	const before = sources.textFrom({ url, line: first }, line - first);
	const outline = outlineOf(`${sources.textFrom({ url, line }, LINES_MAX)}\n`, before);
	return outline !== undefined && UNEXECUTED.test(outline);
}

/** The calls of `db(t)` from suspect lines that have sent no statement. */
function unexecutedIn(
	{ statements, bindings = [] }: RecordedTransaction,
	suspects: readonly SourceLine[],
): readonly CallSite[] {
	const hasSent = (line: SourceLine): boolean =>
		statements.some(({ site }) => ownLinesOf(site).some((one) => isSameLine(one, line)));
	return bindings.filter((site) => {
		const line = ownLinesOf(site).find(({ isSetup }) => !isSetup);
		return line !== undefined && suspects.some((one) => isSameLine(one, line)) && !hasSent(line);
	});
}

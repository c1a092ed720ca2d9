import { type CallSite, isSameLine, ownLinesOf, type SourceLine } from '../recording/call-site.ts';
import type { Recording } from '../recording/recording.ts';
import type { RecordedTransaction } from '../recording/records.ts';
import type { Sources } from '../recording/sources.ts';
import { outlineOf } from '../recording/statement-outline.ts';
import type { Suspicion } from './suspicion.ts';

const PREFIX = String.raw`(?:if ?\(.*\) |else )?(?:void )?`;

/** Such as `db(t)`, or `this.db` for a getter. */
const CLIENT = String.raw`[\w.#]+(?:\([\w.#]*\))?`;

const BEGINS_WRITE = new RegExp(
	String.raw`^[\t ]*${PREFIX}(?:await )?${CLIENT}(?:\s*\.\w+)?\s*\.(?:insert|update|delete|create|upsert)\w*\(`,
	'gm',
);

/** The outlines of writes that do nothing. */
const KYSELY = String.raw`(?:await )?${CLIENT}\.(?:insertInto|updateTable|deleteFrom)\(\)(?:\.(?!execute|stream)\w+\(\))*`;
const DRIZZLE = String.raw`${CLIENT}\.(?:insert\(\)\.values|update\(\)\.set|delete\(\)\.where)\(\)(?:\.(?:from|where|returning|onConflict\w+)\(\))*`;
const PRISMA = String.raw`${CLIENT}\.\w+\.(?:create|update|upsert|delete)(?:Many)?\(\)`;
const UNEXECUTED = new RegExp(`^${PREFIX}(?:${KYSELY}|${DRIZZLE}|${PRISMA})$`);

/** Enough for a write with one column on each line. */
const LINES_MAX = 60;
/** Enough for the comments above a statement. */
const LINES_BEFORE = 8;

/**
 * Finds writes of query libraries that lack their `await` or `execute`. Such a query is lazy, so no statement shows it. The
 * text of the app has the suspects, and a call of `db(t)` from such a line proves that it builds a query.
 */
export function unexecutedQueries({ transactions }: Recording, sources: Sources): Suspicion[] {
	const suspects = suspectLinesOf(sources);
	if (suspects.length === 0) return [];
	const isSuspect = (site: CallSite): boolean =>
		ownLinesOf(site).some((line) => suspects.some((one) => isSameLine(one, line)));
	return transactions.flatMap((transaction) => {
		const { run, committedMs } = transaction;
		if (run === undefined || committedMs === undefined) return [];
		return unusedBindingsOf(transaction)
			.filter(isSuspect)
			.map((site) => ({
				check: 'unexecuted-query',
				name: `${run.name} builds a write that it never executes`,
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
	return sources.linesOfApp(BEGINS_WRITE).filter((line) => isUnexecuted(line, sources));
}

function isUnexecuted({ url, line }: SourceLine, sources: Sources): boolean {
	const first = Math.max(1, line - LINES_BEFORE);
	const before = sources.textFrom({ url, line: first }, line - first);
	const outline = outlineOf(`${sources.textFrom({ url, line }, LINES_MAX)}\n`, before);
	return outline !== undefined && UNEXECUTED.test(outline);
}

/** The calls of `db(t)` that another one, or the end of the transaction, has followed before any statement. */
function unusedBindingsOf({ statements, bindingSite }: RecordedTransaction): readonly CallSite[] {
	const superseded = statements.flatMap(({ site }) => {
		const { binding } = site ?? {};
		return binding === undefined || binding.first === binding.last ? [] : [binding.first];
	});
	const final = bindingSite?.isUsed === false ? [bindingSite.first, bindingSite.last] : [];
	return [...new Set([...superseded, ...final])];
}

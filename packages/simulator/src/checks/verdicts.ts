import type { Failure } from '../kernel/assertions.ts';
import { type CallSite, linesOf, type SourceLine } from '../recording/call-site.ts';
import type { Recording } from '../recording/recording.ts';
import type { Sources } from '../recording/sources.ts';
import { dismissalAdvice, isDismissed } from './dismissals.ts';
import { aliasedRows } from './hints/aliased-rows.ts';
import { comparedClocks } from './hints/compared-clocks.ts';
import { doubleCounts } from './hints/double-counts.ts';
import { earlyTimers } from './hints/early-timers.ts';
import { ignoredConflicts } from './hints/ignored-conflicts.ts';
import { ignoredGuards } from './hints/ignored-guards.ts';
import { lateWrites } from './hints/late-writes.ts';
import { lostRequests } from './hints/lost-requests.ts';
import { tenantLeaks } from './hints/tenant-leaks.ts';
import { needsMadeUpTenants } from './made-up-tenants.ts';
import { callsAfterCommit } from './rules/calls-after-commit.ts';
import { droppedSignals } from './rules/dropped-signals.ts';
import { droppedWrites } from './rules/dropped-writes.ts';
import { impureTransactions } from './rules/impure-transactions.ts';
import { lostTimers } from './rules/lost-timers.ts';
import { partialEffects } from './rules/partial-effects.ts';
import { randomSagas } from './rules/random-sagas.ts';
import { repeatedEffects } from './rules/repeated-effects.ts';
import { unexecutedQueries } from './rules/unexecuted-queries.ts';
import { unknownOutcomes } from './rules/unknown-outcomes.ts';
import { unreleasedLocks } from './rules/unreleased-locks.ts';
import type { SuspectLine, Suspicion } from './suspicion.ts';

/**
 * Runs the checks on the recording of a run that has ended, and leaves out what comments dismiss. So each check returns all lines
 * of a handler that it suspects: a comment on the first must not hide the others.
 *
 * @param isComplete Whether all work has ended. Otherwise a compensation may be yet to come.
 */
export function suspicionsOf(recording: Recording, isComplete: boolean): readonly Suspicion[] {
	const { sources } = recording;
	return [
		...unexecutedQueries(recording, sources),
		// Before the missing compensation that it causes.
		...unknownOutcomes(recording),
		...(isComplete ? partialEffects(recording) : []),
		...callsAfterCommit(recording),
		...randomSagas(recording),
		...repeatedEffects(recording),
		...doubleCounts(recording),
		...lateWrites(recording),
		...aliasedRows(recording),
		...earlyTimers(recording),
		...lostTimers(recording),
		...tenantLeaks(recording),
		...comparedClocks(recording),
		...ignoredGuards(recording),
		...ignoredConflicts(recording),
		...lostRequests(recording),
		...impureTransactions(recording),
		...droppedWrites(recording),
		...droppedSignals(recording),
		...unreleasedLocks(recording),
	].filter((one) => !isDismissed(one, sources) && !needsMadeUpTenants(one, recording));
}

/** Describes a suspicion with its lines. */
export function failureOf(suspicion: Suspicion, sources: Sources): Failure {
	const { name, summary, lines, options = [], remedy, atMs, isCertain } = suspicion;
	const sites = lines.flatMap((one) => one.sites);
	const found = options.flatMap((option) => sources.findOption(option, sites) ?? []);
	const declared = new Map(found.map((one) => [`${one.url}:${one.line}`, one])).values();
	const rows = [
		...lines.flatMap((one) =>
			shownLinesOf(one, sources).map((line, index) => ({
				role: index === 0 ? one.role : 'from',
				line,
			})),
		),
		...declared.map((line) => ({ role: 'declared', line })),
	].map(({ role, line }) => ({ role, ...sources.locationOf(line) }));
	const width = Math.max(...rows.map(({ role }) => role.length));
	const marked = lines
		.filter(({ isOwn }) => isOwn)
		.map((one) => shownLinesOf(one, sources).at(-1))
		.find((line) => line !== undefined);
	const place = marked && sources.locationOf(marked).place;
	const message = [
		summary,
		...rows.map(({ role, place, code }) => `  ${role.padStart(width)}  ${place}  ${code}`),
		remedy,
		...(place === undefined ? [] : dismissalAdvice(suspicion, place, sources)),
	].join('\n');
	return { kind: isCertain ? 'always' : 'warning', name, message, atMs, ...(place && { place }) };
}

/** The call of `read` is usually this close above the lines of its callback. */
const CALLBACK_LINES = 12;

/** Helpers that many handlers share may hide the handler whose `read` is too early. */
function shownLinesOf({ role, sites }: SuspectLine, sources: Sources): readonly SourceLine[] {
	const lines = sources.lineAndCallerOf(sites);
	if (role === 'sent') return [...lines, ...userOfClient(lines, sites[0], sources)];
	const [opening] = role === 'read' ? sources.lineAndCallerOf(sites.slice(1)) : [];
	if (opening === undefined) return lines;
	const isInside = ({ url, line }: SourceLine): boolean =>
		url === opening.url && line >= opening.line && line <= opening.line + CALLBACK_LINES;
	return lines.some(isInside) ? lines : [...lines, opening];
}

const SERVICE = /\bservice\(/;

/** A line and its caller may both be in the client of an API, as in `post` and `charge`. The mistake is where that is used. */
function userOfClient(
	[line, caller]: readonly SourceLine[],
	site: CallSite | undefined,
	sources: Sources,
): readonly SourceLine[] {
	if (line === undefined || caller?.url !== line.url || sources.find(SERVICE, line.url)) return [];
	return linesOf(site)
		.filter(({ url }) => url !== line.url)
		.slice(0, 1);
}

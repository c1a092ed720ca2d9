import type { Recording } from '../../recording/recording.ts';
import { type HandlerRun, type RecordedStatement, writesOf } from '../../recording/records.ts';
import { changesState } from '../../recording/statements/changes-state.ts';
import { concernSameRows, readBefore } from '../../recording/statements/identifiers.ts';
import {
	type MovedDeadline,
	movedDeadlines,
	SAME_TIME_MS,
} from '../../recording/statements/moved-deadlines.ts';
import type { Suspicion } from '../suspicion.ts';

/** Finds delayed jobs that end a row at its old deadline, although somebody has postponed that. */
export function earlyTimers(recording: Recording): Suspicion[] {
	return movedDeadlines(recording).flatMap((moved) => {
		const early = moved.job.effects
			.flatMap(({ transactions }) => transactions.flatMap(writesOf))
			.filter(({ wallMs }) => wallMs < moved.toMs - SAME_TIME_MS)
			.find(
				(write) =>
					changesState(write) &&
					follows(write, moved.write) &&
					!write.shape.compared.has(moved.column),
			);
		return early === undefined || isMovedAgain(moved, early, recording)
			? []
			: suspicionOf(moved, early);
	});
}

function follows(later: RecordedStatement, write: RecordedStatement): boolean {
	const isLater = Number(write.transaction.committedMs) < Number(later.transaction.committedMs);
	return isLater && later.shape.target === write.shape.target && concernSameRows(later, write);
}

/** The deadline may have been brought forward again. */
function isMovedAgain(
	{ write, column }: MovedDeadline,
	early: RecordedStatement,
	{ transactions }: Recording,
): boolean {
	return transactions
		.flatMap(writesOf)
		.some(
			(one) => one.shape.assigned.includes(column) && follows(one, write) && follows(early, one),
		);
}

function suspicionOf({ write, column, job }: MovedDeadline, early: RecordedStatement): Suspicion {
	const run = early.transaction.run as HandlerRun;
	const other = write.transaction.run;
	return {
		check: 'lost-update',
		name: `${run.name} ignores a postponed deadline`,
		summary: `${run.name} ended a row of '${early.shape.target}' at its old deadline. Since that job was enqueued, ${other?.name ?? 'a projection'} had postponed '${column}'.`,
		lines: [
			{ role: 'enqueued', sites: [job.site], isOwn: false },
			{ role: 'postponed', sites: [write.site, write.transaction.site], isOwn: false },
			{ role: 'read', sites: [readBefore(early)?.site], isOwn: true },
			{ role: 'ended', sites: [early.site, early.transaction.site], isOwn: true },
		],
		remedy:
			'Compare the deadline in the row with the time, or with the one that the job was given.',
		runs: [run, other, job.run].filter((one) => one !== undefined),
		atMs: early.transaction.committedMs as number,
	};
}

import type { HeldLock } from 'flotilla/locks';
import type { Recording } from '../../recording/recording.ts';
import type { HandlerRun, LockRequest } from '../../recording/records.ts';
import type { Suspicion } from '../suspicion.ts';

const ABANDONED = /The lock '(.*)' of '.*' was not released before its call ended/s;

interface Grant extends LockRequest {
	readonly run: HandlerRun;
	readonly atMs: number;
}

/** Finds handlers that have ended with a lock, so that the platform had to give it up. The platform says so itself, so this is certain. */
export function unreleasedLocks({ logs, runs }: Recording): Suspicion[] {
	const grants = runs.flatMap(abandonedBy).sort((left, right) => left.atMs - right.atMs);
	return logs.items.flatMap(({ message, fields, machine, atMs }) => {
		if (message !== 'a lock was lost') return [];
		const [, name] = ABANDONED.exec(String(fields.error)) ?? [];
		const holders = grants
			.filter((grant) => grant.name === name && grant.atMs < atMs)
			.filter(({ run }) => run.machine === machine && run.service === fields.service);
		const last = holders.at(-1);
		// The platform logs the same for a handler that still runs after its deadline.
		const haveEnded = holders.every(({ run }) => run.end !== undefined && run.end.atMs < atMs);
		return last !== undefined && haveEnded ? suspicionOf(last, atMs) : [];
	});
}

/** The locks that the platform has taken from a run. The run of a stream ends before its work. */
function abandonedBy(run: HandlerRun): Grant[] {
	return (run.locks ?? []).flatMap(({ name, site, end }) => {
		if (run.stream !== undefined || end === undefined || !('result' in end)) return [];
		const { reason } = (end.result as HeldLock).signal;
		return ABANDONED.test(String(reason)) ? { name, site, run, atMs: end.atMs } : [];
	});
}

function suspicionOf({ run, name, site }: Grant, atMs: number): Suspicion {
	return {
		check: 'unreleased-lock',
		name: `${run.name} does not release a lock`,
		isCertain: true,
		summary: `${run.name} ended while it held the lock '${name}'. Other calls have to wait until that expires.`,
		lines: [{ role: 'acquired', sites: [site], isOwn: true }],
		remedy: 'Declare the lock with `await using`.',
		runs: [run],
		atMs,
	};
}

import type { Recording } from '../../recording/recording.ts';
import {
	type Action,
	type HandlerRun,
	hasEffect,
	isWritingRequest,
} from '../../recording/records.ts';
import type { Suspicion } from '../suspicion.ts';

/**
 * Finds commands that commit, and then have another effect. The commit has recorded the response, so after a crash in
 * between, a retry does not run the handler again. This needs no crash at the right moment.
 */
export function callsAfterCommit({ runs }: Recording): Suspicion[] {
	return runs.flatMap((run) => {
		if (run.kind !== 'command' || run.isSaga || run.operation?.idempotent) return [];
		const {
			committedMs = Infinity,
			site,
			statements = [],
		} = run.transactions.find(hasEffect) ?? {};
		// The time alone does not say what came first, because an embedded database takes none.
		const isLate = ({ atMs, order }: Action): boolean =>
			atMs >= committedMs && order > (statements[0]?.order ?? 0);
		// `lostTimers` reports those that a long timer has made.
		const untilMs = Math.min(
			...(run.timers ?? []).map(({ timeout }) => timeout.firedMs ?? Infinity),
		);
		const calls = run.actions.filter((one) => isLate(one) && one.atMs < untilMs && writes(one));
		return calls.map(
			(late): Suspicion => ({
				check: 'partial-effect',
				name: `${run.name} has an effect after its commit`,
				summary: `${run.name} committed, and then called ${late.target}. If its process ends in between, or the call fails, a retry gets the recorded response, and the call is lost.`,
				lines: [
					{ role: 'committed', sites: [site], isOwn: false },
					{ role: 'called', sites: [late.site], isOwn: true },
				],
				remedy: 'Enqueue a job or emit an event in the transaction.',
				runs: [run, ...late.effects],
				atMs: late.atMs,
			}),
		);
	});
}

function writes({ kind, target, isQuery, effects }: Action): boolean {
	if (kind === 'fetch') return isWritingRequest(target);
	const changes = ({ transactions, actions }: HandlerRun): boolean =>
		transactions.some(hasEffect) || actions.some(writes);
	return kind === 'call' && !isQuery && effects.some(changes);
}

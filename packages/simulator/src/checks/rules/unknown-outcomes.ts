import { isFlotillaError } from 'flotilla';
import type { Recording } from '../../recording/recording.ts';
import { type Action, errorOf, hasEffect, hasResponded } from '../../recording/records.ts';
import type { Suspicion } from '../suspicion.ts';

/** Finds handlers that catch the error of a command and carry on, although that command has taken effect. */
export function unknownOutcomes({ runs }: Recording): Suspicion[] {
	return runs.filter(hasResponded).flatMap((run) => {
		// A timer may call after the response.
		const endMs = run.end?.atMs as number;
		const calls = run.actions.filter(({ kind, atMs }) => kind === 'call' && atMs <= endMs);
		const lastOfEach = [...new Map(calls.map((call) => [call.target, call])).values()];
		return lastOfEach.filter(isMistaken).map((call) => ({
			check: 'unknown-outcome',
			name: `${run.name} ignores an unknown outcome of ${call.target}`,
			summary: `Its call of ${call.target} failed with ${(errorOf(call.end) as { code: string }).code}, but had taken effect. ${run.name} caught that error and continued.`,
			lines: [{ role: 'called', sites: [call.site], isOwn: true }],
			remedy:
				'Catch only declared errors, as `call.NEED.try` does. After any other one the platform retries with the same key.',
			runs: [run, ...call.effects],
			atMs: endMs,
		}));
	});
}

function isMistaken({ end, effects }: Action): boolean {
	return (
		isFlotillaError(errorOf(end)) &&
		effects.some(({ transactions }) => transactions.some(hasEffect))
	);
}

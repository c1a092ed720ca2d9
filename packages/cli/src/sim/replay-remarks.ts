import { quantity } from '@flotilla/server/cli';
import type { SeedRun } from '@flotilla/simulator';
import type { SimRequest } from './request.ts';

const CALLS_SHOWN = 5;

/** Says how much the replay of a saved finding has shown. In a larger batch, only an incomplete search is worth a line. */
export function replayRemarksOf(request: SimRequest, run: SeedRun): string {
	const remark = run.remark === undefined ? '' : `${run.remark}\n`;
	if (request.batch.saved === undefined) return remark + absentFaultsOf(request, run);
	return (remark || searchOf(run)) + divergenceOf(request, run);
}

/** Without this, a mistyped or outdated id after `--only` would look like a fixed bug. */
function absentFaultsOf({ batch }: SimRequest, { simulation, failures, report }: SeedRun): string {
	if (failures.length > 0 || report === undefined) return '';
	const struck = new Set(report.faults.map(({ id }) => id));
	const absent = (batch.options?.only ?? []).filter((id) => !struck.has(id));
	if (absent.length === 0) return '';
	return `${simulation.name}: ${quantity(absent.length, 'fault')} of --only did not strike: ${absent.join(', ')}. Ids depend on the code and the options, so search again without --only.\n`;
}

function searchOf({ interleavings }: SeedRun): string {
	if (!interleavings?.tried) return '';
	return `The unchanged replay passed. Then it tried ${quantity(interleavings.tried, 'other interleaving')} of its calls.\n`;
}

/**
 * Describes the saved calls that got other responses in a replay without a failure; empty if there are none. Only the author
 * knows whether that is the fix, or other timing that has led past the bug.
 */
function divergenceOf({ batch }: SimRequest, { failures, report }: SeedRun): string {
	if (report?.script?.calls.some(({ preempts }) => preempts)) return '';
	const changes = (batch.options?.calls ?? []).flatMap(({ id, operation, response: before }) => {
		const now = report?.script?.calls.find((call) => call.id === id)?.response ?? 'no response';
		if (before === undefined || before === now) return [];
		return `  ${operation} (id ${id}): ${now} instead of ${before}`;
	});
	if (failures.length > 0 || report?.script === undefined || changes.length === 0) return '';
	return [
		`The replay diverged: ${quantity(changes.length, 'saved call')} got another response.`,
		...changes.slice(0, CALLS_SHOWN),
		'If your fix does not explain this, the replay may have missed the bug. Search again with `npx flotilla sim`.\n',
	].join('\n');
}

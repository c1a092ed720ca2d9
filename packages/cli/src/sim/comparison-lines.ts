import { paint, quantity } from '@flotilla/server/cli';
import type { BatchResult } from '@flotilla/simulator';

/** Says how much the oracles have compared, and what they have left out. */
export function comparisonLines({
	comparisons,
}: Pick<BatchResult, 'comparisons'>): readonly string[] {
	return comparisons.flatMap(({ simulation, schedules, hints, unchecked, obstacle }) => {
		const which = comparisons.length > 1 ? ` of ${simulation.name}` : '';
		if (schedules === 0)
			return paint(
				'yellow',
				`No schedule${which} was compared with serial orders: ${obstacle ?? 'no workload has begun'}`,
			);
		return [
			`${quantity(schedules, 'schedule')}${which} compared with serial orders`,
			...(obstacle ? [paint('yellow', `  That search ended early: ${obstacle}`)] : []),
			...(unchecked.length > 0 ? [`  Not compared: ${unchecked.join(', ')}`] : []),
			...(hints.length > 0
				? [`  Hint: these differ, but invisibly or as sagas and events may: ${hints.join(', ')}`]
				: []),
		];
	});
}

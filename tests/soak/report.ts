import { summaryOf } from '../../packages/cli/src/load/summary.ts';
import { table } from '../../packages/server/src/terminal/table.ts';
import type { Calls } from './calls.ts';
import type { Fleet } from './fleet.ts';
import type { Journal } from './journal.ts';
import { latencyBoundsMs } from './promises.ts';
import type { Usage } from './soak-process.ts';

/** A younger process still warms up, so its growth says nothing. */
const CHECKED_AFTER_MS = 300_000;

/** No process may ever use more than `most`, or grow by more than half and `slack`. */
const bounds = {
	memoryMiB: { most: 1_024, slack: 32 },
	descriptors: { most: 1_000, slack: 20 },
} as const;

export function callsReport({ samples, excused }: Calls): string {
	const rows = [...samples.keys()].toSorted().map((kind) => {
		const { requests, failed, p50Ms, p99Ms, longestMs } = summaryOf(samples.get(kind) ?? []);
		return [
			kind,
			...[requests, failed, p50Ms, p99Ms, longestMs].map((n) => `${Math.round(n ?? 0)}`),
		];
	});
	return [
		table([['CALL', 'COUNT', 'FAILED', 'P50 MS', 'P99 MS', 'LONGEST MS'], ...rows]),
		...[...excused].map(([excuse, count]) => `${count} attempts were repeated because ${excuse}.`),
	].join('\n');
}

/** Checks the calls that another instance could have served. `Recoveries` checks the others. */
export function checkLatency({ checked }: Calls, journal: Journal): string {
	const rows = (['direct', 'waiting'] as const).map((name) => {
		const { requests, p50Ms, p99Ms, longestMs } = summaryOf(checked[name]);
		const boundMs = latencyBoundsMs[name];
		if ((p99Ms ?? 0) > boundMs)
			journal.violation(`the p99 of ${name} calls is ${p99Ms} ms, of at most ${boundMs}`);
		const numbers = [requests, p50Ms, p99Ms, boundMs, longestMs];
		return [name, ...numbers.map((n) => `${Math.round(n ?? 0)}`)];
	});
	return table([['CHECKED CALLS', 'COUNT', 'P50 MS', 'P99 MS', 'BOUND MS', 'LONGEST MS'], ...rows]);
}

/** Compares the second fifth of the life of each process with the last one, and shows the longest life of each kind. */
export function checkResources({ processes, journal }: Fleet): string {
	const rows = [...processes.values()].map(({ name, lives }) => {
		const longest = lives.toSorted((a, b) => lengthMs(b) - lengthMs(a))[0] ?? [];
		const cells = (['memoryMiB', 'descriptors'] as const).map((what) => {
			const { most, slack } = bounds[what];
			const peak = Math.round(Math.max(...lives.flat().map((usage) => usage[what])));
			if (peak > most) journal.violation(`${what} of ${name} reached ${peak}`);
			for (const life of lives.filter((one) => lengthMs(one) > CHECKED_AFTER_MS)) {
				const [early, late] = [floorOf(life, 1, what), floorOf(life, 4, what)];
				if (late > 1.5 * early + slack)
					journal.violation(`${what} of ${name} grew from ${early} to ${late}`);
			}
			return `${floorOf(longest, 1, what)}, ${floorOf(longest, 4, what)}, ${peak}`;
		});
		const isChecked = lengthMs(longest) > CHECKED_AFTER_MS;
		const life = `${Math.round(lengthMs(longest) / 1_000)} s${isChecked ? '' : ', too short to check'}`;
		return [name, `${lives.length}`, life, ...cells];
	});
	const head = ['PROCESS', 'STARTS', 'LONGEST LIFE', 'MIB EARLY, LATE, PEAK', 'DESCRIPTORS'];
	return table([head, ...rows]);
}

function lengthMs(life: readonly Usage[]): number {
	return (life.at(-1)?.atMs ?? 0) - (life[0]?.atMs ?? 0);
}

/**
 * The lower quartile in a fifth of a life, 0 to 4. A leak raises it. It leaves out outages of the database, which may fill
 * a whole fifth, unless they fill most of the life.
 */
function floorOf(life: readonly Usage[], fifth: number, what: keyof typeof bounds): number {
	const calm = life.filter(({ hasBacklog }) => !hasBacklog);
	const used = calm.length >= life.length / 2 ? calm : life;
	const part = used.slice((used.length * fifth) / 5, (used.length * (fifth + 1)) / 5);
	const values = part.map((usage) => usage[what]).toSorted((a, b) => a - b);
	return Math.round(values[values.length >> 2] ?? 0);
}

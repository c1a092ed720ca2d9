import type { Bench, Ratio } from './bench.ts';
import type { HeapBytes } from './heap-bytes.ts';
import type { Conditions } from './machine.ts';
import type { Round } from './meter.ts';
import { median, quantile, roundTo } from './statistics.ts';
import type { BenchSubject, Footprint } from './subject.ts';

/** The results of one subject with one number of callers, as printed by `--json`. */
export interface Row extends Partial<Footprint & HeapBytes> {
	readonly bench: string;
	readonly subject: string;
	readonly variant: string;
	readonly concurrency: number;
	readonly unit: string;
	/** The median of the rounds. */
	readonly value: number;
	readonly min: number;
	readonly max: number;
	/** Over the sampled operations of all rounds. */
	readonly p50Ms: number;
	readonly p99Ms: number;
	readonly cpuUsPerOp: number;
	/** The part of it that a database server took. */
	readonly serverCpuUsPerOp?: number;
	/** The operations of the warm-up by count, if the plan limits its time. */
	readonly warmUpOperations?: number;
	/** The maximum after any round. The process is the same for all numbers of callers. */
	readonly rssMiB: number;
}

/** The last line of `--json`. */
export interface Comparison extends Conditions {
	readonly bench: string;
	readonly ratios: Readonly<Record<string, number>>;
}

/** A row and its subject. */
export interface Measured {
	readonly id: string;
	readonly row: Row;
	readonly operations: number;
	readonly handlerRuns: number;
}

export function measuredOf(
	bench: Bench,
	{ id, subject, variant }: BenchSubject,
	concurrency: number,
	rounds: readonly Round[],
	further: Partial<Footprint & HeapBytes & Pick<Row, 'warmUpOperations'>> = {},
): Measured {
	const perSecond = rounds.map(({ operations, elapsedMs }) => (operations / elapsedMs) * 1_000);
	const samplesMs = rounds.flatMap((round) => [...round.samplesMs]);
	const sum = (key: Amount): number =>
		rounds.reduce((total, round) => total + (round[key] ?? 0), 0);
	// A median of the rounds would leave out work that comes less often than they do, such as full collections.
	const perOperation = (key: Amount): number => roundTo(sum(key) / sum('operations'), 3);
	const hasServer = rounds.some(({ serverCpuUs }) => serverCpuUs !== undefined);
	const row: Row = {
		bench: bench.name,
		subject,
		variant,
		concurrency,
		unit: bench.unit,
		value: Math.round(median(perSecond)),
		min: Math.round(Math.min(...perSecond)),
		max: Math.round(Math.max(...perSecond)),
		p50Ms: roundTo(quantile(samplesMs, 0.5), 6),
		p99Ms: roundTo(quantile(samplesMs, 0.99), 6),
		cpuUsPerOp: perOperation('cpuUs'),
		...(hasServer && { serverCpuUsPerOp: perOperation('serverCpuUs') }),
		rssMiB: roundTo(Math.max(...rounds.map(({ rssBytes }) => rssBytes)) / 2 ** 20, 1),
		...further,
	};
	return { id, row, operations: sum('operations'), handlerRuns: sum('handlerRuns') };
}

type Amount = 'operations' | 'handlerRuns' | 'cpuUs' | 'serverCpuUs';

/**
 * Computes a ratio from the rows, so that readers can check it.
 *
 * @returns `undefined` if one of the subjects did not take part.
 */
export function ratioOf(measured: readonly Measured[], ratio: Ratio): number | undefined {
	const metric = ratio.metric ?? 'value';
	const find = (wanted: string | number): number | undefined => {
		if (typeof wanted === 'number') return wanted;
		return measured.find(({ id, row }) => id === wanted && row.concurrency === ratio.concurrency)
			?.row[metric];
	};
	const [of, against] = [find(ratio.of), find(ratio.against)];
	if (of === undefined || against === undefined) return undefined;
	return roundTo(metric === 'value' ? of / against : against / of, 2);
}

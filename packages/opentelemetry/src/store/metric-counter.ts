import { hash } from 'node:crypto';
import type { Metric, Point } from '../batch.ts';
import { limits } from '../limits.ts';
import type { SeriesWriter } from './series.ts';

/** Sums of larger values could overflow. */
const valueMax = 1e100;

type Reading = Omit<Point, 'labels'>;

/** Turns readings of metrics into points that can be added: a sample of a gauge, the increase of all others. */
export class MetricCounter {
	readonly #series: SeriesWriter;
	readonly #latest = new Map<string, Reading>();
	/** Processes above this id are new, so nothing of their first readings is in the store. */
	#countedProcess: number;
	#lastProcess: number;

	constructor(series: SeriesWriter, lastProcess: number) {
		this.#series = series;
		this.#countedProcess = lastProcess;
		this.#lastProcess = lastProcess;
	}

	add(metric: Metric, process: number, nowMs: number): void {
		this.#lastProcess = Math.max(this.#lastProcess, process);
		for (const point of metric.points) {
			if (!(Math.abs(point.sum) + Math.abs(point.count) < valueMax)) continue;
			if (!Number.isInteger(point.count) || point.count < 0) continue;
			const isGauge = metric.kind === 'gauge';
			const { sum, count, startMs, timeMs } =
				isGauge || metric.isDelta ? point : this.#increase(metric, point, process);
			const isBaseline = !isGauge && sum === 0 && startMs === timeMs;
			if (metric.kind === 'histogram' ? count === 0 : isBaseline) continue;
			const tally = this.#series.tallyOf(this.#series.find(metric, point.labels, nowMs));
			tally.sum += sum;
			// A counter counts the seconds of its increase, so its rate does not depend on how readings fall into steps.
			const seconds = startMs > 0 ? Math.max(0, timeMs - startMs) / 1_000 : 0;
			tally.count += { gauge: 1, counter: seconds, histogram: count }[metric.kind];
		}
	}

	#increase({ name }: Metric, { labels, ...now }: Point, process: number): Reading {
		if (this.#latest.size >= 2 * limits.series) {
			this.#latest.clear();
			this.#countedProcess = this.#lastProcess;
		}
		const key = hash('sha256', JSON.stringify([process, name, labels]), 'base64');
		const before = this.#latest.get(key) ?? (process > this.#countedProcess ? undefined : now);
		this.#latest.set(key, now);
		const hasRestarted =
			before === undefined ||
			before.startMs !== now.startMs ||
			(now.count || now.sum) < (before.count || before.sum);
		return hasRestarted
			? now
			: {
					startMs: before.timeMs,
					timeMs: now.timeMs,
					sum: now.sum - before.sum,
					count: now.count - before.count,
				};
	}
}

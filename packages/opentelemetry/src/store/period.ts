import type { Attributes } from '../batch.ts';
import { limits } from '../limits.ts';
import type { Input } from '../queries.ts';
import type { ProcessRow } from './processes.ts';
import type { Search } from './search.ts';
import { type Derived, steps } from './series.ts';
import type { StoredTally } from './tally.ts';

export interface PointRow extends StoredTally {
	readonly atMs: number;
	readonly series: number;
	readonly process: number;
}

const usualRangeMs = 15 * 60_000;

/** The time that a query asks about, widened to whole steps, with the processes that ran in it. */
export class Period {
	readonly processes: ReadonlyMap<number, Omit<ProcessRow, 'attributes'>>;
	/** The step of a chart: a multiple of the stored one. */
	readonly chartStepMs: number;
	readonly #search: Search;
	readonly #stepMs: number;
	readonly #fromMs: number;
	readonly #toMs: number;

	constructor(
		search: Search,
		{ run, ...given }: Pick<Input<'history'>, 'fromMs' | 'toMs' | 'run'>,
	) {
		const { tables, nowMs } = search;
		const endMs = Math.min(given.toMs ?? nowMs, nowMs);
		const startMs = Math.max(
			given.fromMs ?? (run ? 0 : endMs - usualRangeMs),
			nowMs - limits.keepCoarseMs,
		);
		const all = tables.all<ProcessRow>(
			`select id, instance, run, firstMs, lastMs, services from processes
			where lastMs >= ?1 and firstMs <= ?2 and (?3 is null or run = ?3) order by firstMs`,
			startMs,
			endMs,
			run ?? null,
		);
		// Rates leave out the time before the first process, and after the end of a run.
		const firstMs = all[0]?.firstMs ?? endMs;
		const lastMs = run ? all.reduce((most, one) => Math.max(most, one.lastMs), firstMs) : nowMs;
		const [fromMs, toMs] = [Math.max(startMs, firstMs), Math.min(endMs, lastMs)];
		const { stepMs } =
			steps.find((one) => toMs - fromMs <= one.rangeMs && nowMs - fromMs <= one.keepMs) ?? steps[2];
		this.#search = search;
		this.#stepMs = stepMs;
		this.#fromMs = Math.max(firstMs, fromMs - (fromMs % stepMs));
		this.#toMs = Math.min(lastMs, toMs - (toMs % stepMs) + stepMs - 1);
		this.processes = new Map(all.map((one) => [one.id, one]));
		this.chartStepMs =
			stepMs * Math.max(1, Math.ceil(this.lengthMs / stepMs / (limits.resultRows - 1)));
	}

	get lengthMs(): number {
		return this.#toMs - this.#fromMs;
	}

	/** The start of the chart's step that has this point. */
	chartTimeOf({ atMs }: PointRow): number {
		return atMs - (atMs % this.chartStepMs);
	}

	/** How much of a step of a chart lies in the period. */
	coveredMs(timeMs: number): number {
		return Math.min(this.#toMs, timeMs + this.chartStepMs) - Math.max(this.#fromMs, timeMs);
	}

	/** Like `read`. The series of a flood gets the labels `other`. */
	readDerived<Labels extends object>(
		name: Derived,
		other: Labels,
		visit: (point: PointRow, labels: Labels) => void,
	): Promise<void> {
		return this.read({ name, kind: 'derived' }, (point, labels) =>
			visit(point, 'labels' in labels ? other : (labels as Labels)),
		);
	}

	/**
	 * Visits the points of a metric, oldest first. The points of a series share one object of labels.
	 *
	 * @throws {Error} With the code `FLOTILLA_DEADLINE_EXCEEDED`: metrics for a part of the period would mislead.
	 */
	async read(
		{ name, kind }: Readonly<Record<'name' | 'kind', string>>,
		visit: (point: PointRow, labels: Attributes) => void,
	): Promise<void> {
		const { tables } = this.#search;
		const metric = tables.number('select id from metrics where name = ? and kind = ?', name, kind);
		const series = tables.all<{ id: number; labels: string }>(
			'select id, labels from series where metric = ?',
			metric,
		);
		const labelsOf = new Map<number, Attributes>(
			series.map(({ id, labels }) => [id, JSON.parse(labels)]),
		);
		const sql =
			'select atMs, series, process, count, failed, sum, buckets from points where stepMs = ? and atMs = ? and metric = ?';
		for (
			let atMs = this.#fromMs - (this.#fromMs % this.#stepMs);
			metric > 0 && atMs <= this.#toMs;
			atMs += this.#stepMs
		) {
			for (const point of tables.all<PointRow>(sql, this.#stepMs, atMs, metric)) {
				const labels = labelsOf.get(point.series);
				if (labels !== undefined && this.processes.has(point.process)) visit(point, labels);
			}
			if (await this.#search.hasTime()) continue;
			const message = `Reading ${name} took more than ${limits.searchMs} ms. Ask for a shorter time.`;
			throw Object.assign(new Error(message), { code: 'FLOTILLA_DEADLINE_EXCEEDED' });
		}
	}
}

import type { Attributes, Metric } from '../batch.ts';
import { limits } from '../limits.ts';
import type { Tables } from './tables.ts';
import { Tally } from './tally.ts';

export const hourMs = 3_600_000;

/** Each point is added in all steps. A query reads the first step that suits its range. */
export const steps = [
	{ stepMs: 10_000, keepMs: limits.keepFineMs, rangeMs: 1.1 * hourMs },
	{ stepMs: 300_000, keepMs: limits.keepCoarseMs, rangeMs: 25 * hourMs },
	{ stepMs: hourMs, keepMs: limits.keepCoarseMs, rangeMs: Number.POSITIVE_INFINITY },
] as const;

/**
 * The store derives these metrics from spans. `sent` and `served` are the two sides of the calls between processes, which
 * `operations` leaves out. `roots` are the calls that begin a trace.
 */
export type Derived = 'operations' | 'sent' | 'served' | 'roots' | 'edges' | 'objectives';

type Definition = Pick<Metric, 'name' | 'unit' | 'help'> & {
	readonly kind: Metric['kind'] | 'derived';
};

/** A metric with one set of labels. */
export interface Series {
	readonly id: number;
	readonly metric: number;
}

/** Stands for all series beyond the limit. Its points are not written. */
const dropped: Series = { id: 0, metric: 0 };

/** Finds and creates series, and writes their points. */
export class SeriesWriter {
	readonly #tables: Tables;
	readonly #cache = new Map<string, Series>();
	readonly #pending = new Map<number, { readonly metric: number; readonly tally: Tally }>();
	#cachedAtMs = 0;

	constructor(tables: Tables) {
		this.#tables = tables;
	}

	derived(name: Derived, labels: Attributes, nowMs: number): Series {
		return this.find({ name, kind: 'derived', unit: '', help: '' }, labels, nowMs);
	}

	find(definition: Definition, labels: Attributes, nowMs: number): Series {
		// A lookup in the table marks the series as in use.
		if (Math.abs(nowMs - this.#cachedAtMs) > hourMs / 2 || this.#cache.size > limits.series) {
			this.#cache.clear();
			this.#cachedAtMs = nowMs;
		}
		const whole = JSON.stringify(labels, Object.keys(labels).sort());
		const text = whole.length > limits.labelsLength ? otherLabels : whole;
		const key = `${definition.kind} ${text} ${definition.name}`;
		if (!this.#cache.has(key)) this.#cache.set(key, this.#lookUp(definition, text, nowMs));
		return this.#cache.get(key) as Series;
	}

	/** The tally that the next `write` adds to a series. */
	tallyOf({ id, metric }: Series): Tally {
		const pending = this.#pending.get(id) ?? { metric, tally: new Tally() };
		this.#pending.set(id, pending);
		return pending.tally;
	}

	write(process: number, atMs: number): void {
		this.#pending.delete(dropped.id);
		if (this.#pending.size === 0) return;
		this.#tables.changePoints(() => {
			for (const [id, { metric, tally }] of this.#pending) {
				const values = [metric, id, process, tally.count, tally.failed, tally.sum, tally.buckets];
				for (const { stepMs } of steps) {
					this.#tables.run(
						`insert into points values (?, ?, ?, ?, ?, ?, ?, ?, ?) on conflict do update set
						count = count + excluded.count, failed = failed + excluded.failed, sum = sum + excluded.sum,
						buckets = iif(excluded.buckets = '[]', buckets, add_buckets(buckets, excluded.buckets))`,
						stepMs,
						atMs - (atMs % stepMs),
						...values,
					);
				}
			}
		});
		this.#pending.clear();
	}

	#lookUp(definition: Definition, labels: string, nowMs: number): Series {
		const tables = this.#tables;
		const { name, kind, unit, help } = definition;
		const { id = 0, seriesCount = 0 } =
			tables.first<Record<string, number>>(
				'select id, seriesCount from metrics where name = ? and kind = ?',
				name,
				kind,
			) ?? {};
		const known = tables.first<Series>(
			'update series set lastMs = ? where metric = ? and labels = ? returning id, metric',
			nowMs,
			id,
			labels,
		);
		if (known !== undefined) return known;
		if (seriesCount >= limits.seriesPerMetric && labels !== otherLabels) {
			tables.run('update metrics set floodedMs = ? where id = ?', nowMs, id);
			return this.#lookUp(definition, otherLabels, nowMs);
		}
		if (kind !== 'derived' && tables.number('select seriesCount from totals') >= limits.series) {
			tables.run('update totals set fullMs = ?', nowMs);
			return dropped;
		}
		const metric =
			id ||
			tables.insert(
				'insert into metrics (name, kind, unit, help) values (?, ?, ?, ?)',
				name,
				kind,
				unit,
				help,
			);
		return {
			metric,
			id: tables.insert('insert into series values (null, ?, ?, ?)', metric, labels, nowMs),
		};
	}
}

const otherLabels = JSON.stringify({ labels: 'other' });

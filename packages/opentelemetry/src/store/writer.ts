import type { Batch } from '../batch.ts';
import { limits } from '../limits.ts';
import type { SpanPlace } from './held-spans.ts';
import { writeLines } from './logs.ts';
import { MetricCounter } from './metric-counter.ts';
import { seeProcess } from './processes.ts';
import { SeriesWriter } from './series.ts';
import { SpanCounter } from './span-counter.ts';
import type { Tables } from './tables.ts';
import { writeTraces } from './traces.ts';

/** Writes batches to the tables. Its memory mirrors them, so a failed transaction needs a new writer. */
export class Writer {
	readonly spans: SpanCounter;
	readonly #tables: Tables;
	readonly #series: SeriesWriter;
	readonly #metrics: MetricCounter;

	constructor(tables: Tables) {
		const kept = tables.all<{ key: number }>(
			'select key from traces order by id desc limit ?',
			limits.knownTraces,
		);
		this.#tables = tables;
		this.#series = new SeriesWriter(tables);
		this.#metrics = new MetricCounter(this.#series, tables.number('select max(id) from processes'));
		this.spans = new SpanCounter(this.#series, kept.map(({ key }) => key).reverse());
	}

	/** @param atMs When the batches left their recorder. All metrics count at that time, so no sender's clock matters. */
	write(batches: readonly Batch[], atMs: number, nowMs: number): void {
		// Many batches may add to one trace, and each write copies all of it.
		const chosen = batches.flatMap((batch) => this.#add(batch, atMs, nowMs));
		writeTraces(this.#tables, chosen, atMs);
	}

	/** Writes all but the spans, and returns those to keep. */
	#add({ resource, spans, lines, metrics }: Batch, atMs: number, nowMs: number): SpanPlace[] {
		const tables = this.#tables;
		const instance = String(resource['service.instance.id']);
		const process = seeProcess(tables, resource, atMs);
		const chosen = this.spans.add({ ...spans, instance, atMs }, nowMs);
		for (const metric of metrics) this.#metrics.add(metric, process, nowMs);
		this.#series.write(process, atMs);
		writeLines(tables, lines, { instance, atMs, nowMs });
		return chosen;
	}
}

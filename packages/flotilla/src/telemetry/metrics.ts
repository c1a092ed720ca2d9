import { Histogram } from './histogram.ts';
import { telemetryLimits } from './limits.ts';
import { prometheusText } from './prometheus.ts';
import type { Gauge, Labels, Metric, Series } from './series.ts';

interface Family extends Omit<Metric, 'series'> {
	/** Series by their labels, sorted by name so that the order in which callers write them does not matter. */
	readonly series: Map<string, Series>;
}

/**
 * The metrics of a process. Look a series up once and keep it: recording is then an addition. Names and labels
 * are OpenTelemetry's, with dots. A unit follows the name in brackets: `process.cpu.time[s]`.
 */
export class Metrics {
	readonly #families = new Map<string, Family>();
	readonly #observers: (() => void)[] = [];

	/** Its unit is always seconds. */
	histogram(name: string, help: string, labels: Labels): Histogram {
		return this.#series('histogram', name, help, labels, () => new Histogram());
	}

	counter(name: string, help: string, labels: Labels): Gauge {
		return this.#series('counter', name, help, labels, () => ({ value: 0 }));
	}

	gauge(name: string, help: string, labels: Labels): Gauge {
		return this.#series('gauge', name, help, labels, () => ({ value: 0 }));
	}

	/** Removes all series of a metric. A series that was looked up before is no longer read. */
	remove(name: string): void {
		this.#families.delete(name);
	}

	/** Calls `update` before each reading. It sets the gauges that would cost too much to keep current. */
	observe(update: () => void): void {
		this.#observers.push(update);
	}

	/** All metrics, in the order of their first use. */
	read(): readonly Metric[] {
		for (const update of this.#observers) update();
		return [...this.#families.values()].map((one) => ({
			...one,
			series: [...one.series.values()],
		}));
	}

	/** All metrics in the Prometheus text format: `process_cpu_time_seconds_total`. */
	prometheusText(): string {
		return prometheusText(this.read());
	}

	/** @throws {TypeError} A metric of another kind has the name. */
	#series<Value extends Gauge | Histogram>(
		kind: Metric['kind'],
		name: string,
		help: string,
		given: Labels,
		make: () => Value,
	): Value {
		let family = this.#families.get(name);
		if (family === undefined) {
			const [plain = '', unit = kind === 'histogram' ? 's' : ''] = name.split(/[[\]]/);
			family = { name: plain, unit, kind, help, series: new Map() };
			this.#families.set(name, family);
		}
		if (family.kind !== kind) throw new TypeError(`${name} is a ${family.kind}, not a ${kind}.`);
		let labels = Object.entries(given);
		let key = JSON.stringify(labels.toSorted(byName));
		if (!family.series.has(key) && family.series.size >= telemetryLimits.seriesPerMetric) {
			labels = labels.map(([label]) => [label, 'other']);
			key = JSON.stringify(labels.toSorted(byName));
		}
		let found = family.series.get(key);
		if (found === undefined) {
			found = { labels: Object.fromEntries(labels), value: make() };
			family.series.set(key, found);
		}
		return found.value as Value;
	}
}

function byName([one]: readonly [string, string], [other]: readonly [string, string]): number {
	return one < other ? -1 : 1;
}

import type { Histogram } from './histogram.ts';

export type Labels = Readonly<Record<string, string>>;

/** A metric with its series, whose values keep changing. */
export interface Metric {
	/** OpenTelemetry's name: `process.cpu.time`. */
	readonly name: string;
	/** `s`, `By`, `1` for a share, or empty. */
	readonly unit: string;
	readonly kind: 'counter' | 'gauge' | 'histogram';
	readonly help: string;
	readonly series: readonly Series[];
}

export interface Series {
	readonly labels: Labels;
	readonly value: Gauge | Histogram;
}

/** A number that goes up and down. */
export interface Gauge {
	value: number;
}

import { bucketBoundsSeconds, type Histogram } from './histogram.ts';
import type { Labels, Metric } from './series.ts';

const unitSuffixes: Readonly<Record<string, string>> = { s: '_seconds', By: '_bytes', 1: '_ratio' };

/** Formats metrics in the Prometheus text format, version 0.0.4. */
export function prometheusText(metrics: readonly Metric[]): string {
	const lines: string[] = [];
	for (const metric of metrics) {
		const name = prometheusName(metric);
		lines.push(`# HELP ${name} ${escapeHelp(metric.help)}`, `# TYPE ${name} ${metric.kind}`);
		for (const { labels, value } of metric.series) {
			if ('counts' in value) pushHistogram(lines, name, labelText(labels), value);
			else lines.push(`${name}${braces(labelText(labels))} ${numberText(value.value)}`);
		}
	}
	return `${lines.join('\n')}\n`;
}

/** @see OpenTelemetry, "Prometheus and OpenMetrics Compatibility". */
function prometheusName({ name, unit, kind }: Metric): string {
	const plain = name.replaceAll('.', '_');
	const suffix = (unitSuffixes[unit] ?? '') + (kind === 'counter' ? '_total' : '');
	return plain.endsWith(suffix) ? plain : plain + suffix;
}

function pushHistogram(lines: string[], name: string, labels: string, histogram: Histogram): void {
	let cumulative = 0;
	const prefix = labels === '' ? '' : `${labels},`;
	for (const [index, bound] of bucketBoundsSeconds.entries()) {
		cumulative += histogram.counts[index] as number;
		lines.push(`${name}_bucket{${prefix}le="${bound}"} ${cumulative}`);
	}
	lines.push(`${name}_bucket{${prefix}le="+Inf"} ${histogram.count}`);
	lines.push(`${name}_sum${braces(labels)} ${numberText(histogram.sumMs / 1_000)}`);
	lines.push(`${name}_count${braces(labels)} ${histogram.count}`);
}

function labelText(labels: Labels): string {
	return Object.entries(labels)
		.map(([label, value]) => `${label.replaceAll('.', '_')}="${escapeLabel(value)}"`)
		.join(',');
}

function braces(labels: string): string {
	return labels === '' ? '' : `{${labels}}`;
}

function escapeLabel(value: string): string {
	return value.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
}

function escapeHelp(text: string): string {
	return text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n');
}

function numberText(value: number): string {
	if (Number.isFinite(value) || Number.isNaN(value)) return String(value);
	return value > 0 ? '+Inf' : '-Inf';
}

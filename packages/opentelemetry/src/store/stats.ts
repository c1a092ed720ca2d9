import { type Attributes, boundedName } from '../batch.ts';
import { limits } from '../limits.ts';
import type { CallStats, Input, Output } from '../queries.ts';
import { type Operation, readCalls } from './counted-calls.ts';
import type { Edge } from './edges.ts';
import { Period } from './period.ts';
import { pageOf, type Search } from './search.ts';
import { hourMs } from './series.ts';
import { perSecond, Tallies, Tally } from './tally.ts';

type NodeKind = Output<'map'>['nodes'][number]['kind'];

/** Earlier releases recorded the gateway as `edge`. */
const gatewayNames = new Set(['gateway', 'edge']);

const otherEdge: Edge = { from: 'other', to: 'other', kind: 'call' };

const busiestFirst = (a: CallStats, b: CallStats): number => b.calls - a.calls;

export async function map(search: Search, input: Input<'map'>): Promise<Output<'map'>> {
	const period = new Period(search, input);
	const nodes = new Tallies<string>();
	const edges = new Tallies<Edge>();
	const kinds = new Map<string, NodeKind>();
	const instances = new Map<string, Set<string>>();
	const runsIn = (name: string, process: number): void => {
		const { instance = '', run } = period.processes.get(process) ?? {};
		instances.set(name, (instances.get(name) ?? new Set<string>()).add(instance));
		kinds.set(name, run === null ? 'external' : gatewayNames.has(name) ? 'gateway' : 'service');
	};
	for (const { id, services } of period.processes.values()) {
		for (const name of JSON.parse(services).map(boundedName)) {
			if (kinds.has(name) || kinds.size < limits.seriesPerMetric) runsIn(name, id);
		}
	}
	await readCalls(
		period,
		(point, { service }) => nodes.of(service).add(point),
		(point, { service }) => runsIn(service, point.process),
	);
	await period.readDerived('edges', otherEdge, (point, edge) => {
		edges.of(edge).add(point);
		if (edge.kind === 'database') {
			nodes.of(edge.to).add(point);
			kinds.set(edge.to, 'database');
		}
		for (const name of [edge.from, edge.to]) kinds.set(name, kinds.get(name) ?? 'service');
	});
	const shown = [...kinds]
		.map(([name, kind]) => ({
			name,
			kind,
			instances: instances.get(name)?.size ?? 0,
			...nodes.of(name).stats(period.lengthMs),
		}))
		.sort(busiestFirst)
		.slice(0, limits.resultRows);
	const names = new Set(shown.map(({ name }) => name));
	return {
		nodes: shown,
		edges: [...edges.all]
			.filter(([{ from, to }]) => names.has(from) && names.has(to))
			.map(([edge, tally]) => ({ ...edge, ...tally.stats(period.lengthMs) }))
			.sort(busiestFirst),
	};
}

export async function operations(
	search: Search,
	input: Input<'operations'>,
): Promise<Output<'operations'>> {
	const period = new Period(search, input);
	const found = new Tallies<Operation>();
	await readCalls(period, (point, operation) => {
		if (isAskedFor(operation, input)) found.of(operation).add(point);
	});
	const rows = [...found.all].map(([operation, tally]) => ({
		...operation,
		...tally.stats(period.lengthMs),
	}));
	return pageOf(input, rows.sort(busiestFirst));
}

/** The most services in `failing`. */
const failingMax = 5;

export async function history(search: Search, input: Input<'history'>): Promise<Output<'history'>> {
	const period = new Period(search, input);
	const isOfApp = input.service === undefined && input.operation === undefined;
	const matching = new Tallies<number>();
	const requests = new Tallies<number>();
	const services = new Map<string, Tallies<number>>();
	await readCalls(period, (point, operation) => {
		if (!isAskedFor(operation, input)) return;
		const timeMs = period.chartTimeOf(point);
		matching.of(timeMs).add(point);
		if (!isOfApp) return;
		const { service } = operation;
		if (gatewayNames.has(service)) requests.of(timeMs).add(point);
		else
			services
				.getOrInsertComputed(service, () => new Tallies())
				.of(timeMs)
				.add({ ...point, buckets: '[]' });
	});
	if (isOfApp && requests.all.size === 0) {
		await period.readDerived('roots', {}, (point) =>
			requests.of(period.chartTimeOf(point)).add(point),
		);
	}
	// An app that only runs schedules and subscribers has no requests.
	const steps = inOrder(requests.all.size > 0 ? requests : matching);
	const failing = [...services]
		.map(([service, own]) => ({ service, own: inOrder(own), failed: sumOf([...own.all]).failed }))
		.filter(({ failed }) => failed > 0)
		.sort((a, b) => b.failed - a.failed)
		.slice(0, failingMax);
	return {
		stepMs: period.chartStepMs,
		points: steps.map(([timeMs, tally]) => ({ timeMs, ...tally.stats(period.coveredMs(timeMs)) })),
		total: sumOf(steps).stats(period.lengthMs),
		failing: failing.map(({ service, own }) => ({
			service,
			points: own.map(([timeMs, { count, failed }]) => ({ timeMs, calls: count, failed })),
		})),
	};
}

function inOrder(steps: Tallies<number>): [timeMs: number, Tally][] {
	return [...steps.all].sort(([a], [b]) => a - b);
}

function sumOf(steps: readonly [number, Tally][]): Tally {
	return steps.reduce((sum, [, tally]) => sum.add(tally), new Tally());
}

export function metrics(search: Search, input: Input<'metrics'>): Output<'metrics'> {
	const page = search.page<Output<'metrics'>['rows'][number]>(
		input,
		"select name, kind, unit, help, floodedMs > ? as flooded from metrics where kind <> 'derived' order by name",
		search.nowMs - hourMs,
	);
	return { ...page, rows: page.rows.map((row) => ({ ...row, flooded: Boolean(row.flooded) })) };
}

export async function metric(search: Search, input: Input<'metric'>): Promise<Output<'metric'>> {
	const { name } = input;
	const period = new Period(search, input);
	const { kind = 'gauge' } =
		search.tables.first<{ kind: string }>(
			"select kind from metrics where name = ? and kind <> 'derived' order by id desc",
			name,
		) ?? {};
	const lines = new Map<string, { instance: string; labels: Attributes; steps: Tallies<number> }>();
	await period.read({ name, kind }, (point, labels) => {
		const { instance = '' } = period.processes.get(point.process) ?? {};
		if (instance !== (input.instance ?? instance)) return;
		const key = `${point.series} ${instance}`;
		const line = lines.get(key) ?? { instance, labels, steps: new Tallies() };
		lines.set(key, line);
		line.steps.of(period.chartTimeOf(point)).add(point);
	});
	const page = pageOf(input, [...lines.values()]);
	const rows = page.rows.map(({ steps, ...line }) => ({
		...line,
		points: [...steps.all].map(([timeMs, { sum, count }]) => ({
			timeMs,
			sum,
			count,
			value:
				kind === 'counter'
					? perSecond(sum, count * 1_000 || period.chartStepMs)
					: sum / (count || 1),
		})),
	}));
	return { ...page, rows, stepMs: period.chartStepMs };
}

/** The most warnings of one kind. */
const warningsMax = 20;

/** Reports where the metrics of the last hour are incomplete. */
export async function gaps(search: Search): Promise<string[]> {
	const { tables } = search;
	const fromMs = search.nowMs - hourMs;
	const warnings = tables
		.all<{ name: string }>(
			'select name from metrics where floodedMs > ? limit ?',
			fromMs,
			warningsMax,
		)
		.map(
			({ name }) =>
				`The metric ${name} has more than ${limits.seriesPerMetric} sets of labels. Further ones count as 'other'.`,
		);
	if (tables.number('select fullMs from totals') > fromMs) {
		warnings.push(`All metrics together have ${limits.series} series. Further ones are dropped.`);
	}
	const lost = new Tallies<unknown>();
	await new Period(search, { fromMs }).read(
		{ name: 'flotilla.telemetry.dropped', kind: 'counter' },
		(point, { reason }) => {
			if (point.sum > 0) lost.of(reason).add(point);
		},
	);
	for (const [reason, { sum }] of lost.all.entries().take(warningsMax)) {
		warnings.push(`Processes dropped ${sum} spans, lines or metrics in the last hour: ${reason}.`);
	}
	return warnings;
}

function isAskedFor({ service, operation }: Operation, input: Input<'history'>): boolean {
	return service === (input.service ?? service) && operation === (input.operation ?? operation);
}

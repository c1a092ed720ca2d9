import { durationAt, hasParent, idOf, type Shape, shapeAt } from '../batch.ts';
import { limits } from '../limits.ts';
import { edgeOf, isIncoming, isSent, sloOf } from './edges.ts';
import { type Arrival, HeldSpans, type SpanPlace } from './held-spans.ts';
import { ParentEdges } from './parent-edges.ts';
import { Route, Sampler } from './sampler.ts';
import type { SeriesWriter } from './series.ts';
import { toStoredSlo } from './stored-slo.ts';
import type { Tally } from './tally.ts';

/** Where the spans of one shape count. */
interface Role {
	readonly operation: { readonly tally: Tally; readonly route: Route } | undefined;
	/** Its edge, and the caller's side of an operation. */
	readonly others: readonly Tally[];
	/** Whether it is a request if it begins a trace. */
	readonly isCall: boolean;
	readonly slo:
		| { readonly tally: Tally; readonly series: number; readonly latencyMs: number }
		| undefined;
}

/** Counts every span for its operation, edge and SLO, and chooses those to keep. */
export class SpanCounter {
	/** By series of an SLO, the id of the last trace that missed it. */
	readonly misses = new Map<number, string>();
	readonly #series: SeriesWriter;
	readonly #held = new HeldSpans();
	readonly #parents = new ParentEdges(this.#held);
	readonly #sampler: Sampler;
	readonly #routes = new Map<number, Route>();

	/** @param kept The keys of the traces in the store, oldest first. */
	constructor(series: SeriesWriter, kept: readonly number[]) {
		this.#series = series;
		this.#sampler = new Sampler(this.#held, kept);
	}

	/** Returns the spans to write. */
	add(spans: Arrival, nowMs: number): SpanPlace[] {
		if (spans.shapeOf.length === 0) return [];
		// Series expire, and new ones take their place.
		for (const map of [this.#routes, this.misses])
			if (map.size > 3 * limits.seriesPerMetric) map.clear();
		const roles: Role[] = [];
		const missed = new Map<number, number>();
		let roots: Tally | undefined;
		for (let index = 0; index < spans.shapeOf.length; index++) {
			const shape = shapeAt(spans, index);
			const place = spans.shapeOf[index] as number;
			roles[place] ??= this.#roleOf(shape, !hasParent(spans, index), nowMs);
			const { operation, others, isCall, slo } = roles[place];
			const durationMs = durationAt(spans, index);
			operation?.tally.record(durationMs, shape.failed);
			for (const tally of others) tally.record(durationMs, shape.failed);
			if (isCall && !hasParent(spans, index)) {
				roots ??= this.#series.tallyOf(this.#series.derived('roots', {}, nowMs));
				roots.record(durationMs, shape.failed);
			}
			if (slo === undefined) continue;
			slo.tally.count++;
			if (!shape.failed && durationMs <= slo.latencyMs) continue;
			slo.tally.failed++;
			missed.set(slo.series, index);
		}
		for (const [series, index] of missed) this.misses.set(series, idOf(spans, index, 'trace'));
		const arrived = new Map(
			roles.flatMap(({ operation }) => (operation ? [[operation.route, operation.tally]] : [])),
		);
		for (const [route, tally] of arrived) route.learn(tally);
		const routes = roles.map(({ operation }) => operation?.route);
		const chosen = this.#sampler.choose(spans, routes, new Set(missed.values()));
		this.#held.add(spans);
		this.#parents.add(spans, (edge, { durationMs, shape }) =>
			this.#series
				.tallyOf(this.#series.derived('edges', edge, nowMs))
				.record(durationMs, shape.failed),
		);
		return chosen;
	}

	#roleOf(shape: Shape, isRoot: boolean, nowMs: number): Role {
		const all = this.#series;
		const edge = edgeOf(shape);
		const slo = sloOf(shape);
		const promised = slo && all.derived('objectives', toStoredSlo(slo), nowMs);
		const isOperation = isIncoming(shape) || (isRoot && edge === undefined);
		const call = { service: shape.peer ?? '', operation: shape.name, caller: shape.service };
		const others = [
			edge && all.derived('edges', edge, nowMs),
			isSent(shape) ? all.derived('sent', call, nowMs) : undefined,
		];
		return {
			operation: isOperation ? this.#operationOf(shape, nowMs) : undefined,
			others: others.flatMap((series) => (series ? [all.tallyOf(series)] : [])),
			isCall: shape.kind === 'server' || (shape.kind === 'client' && isSent(shape)),
			slo: promised && {
				tally: all.tallyOf(promised),
				series: promised.id,
				latencyMs: slo.latencyMs,
			},
		};
	}

	#operationOf(shape: Shape, nowMs: number): Role['operation'] {
		const { service, name: operation, kind, peer: caller = '', attributes } = shape;
		const series =
			attributes['flotilla.remote'] === true
				? this.#series.derived('served', { service, operation, caller }, nowMs)
				: this.#series.derived('operations', { service, operation, kind }, nowMs);
		const route = this.#routes.get(series.id) ?? new Route();
		this.#routes.set(series.id, route);
		return { tally: this.#series.tallyOf(series), route };
	}
}

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
	type Batch,
	type Metric,
	type Point,
	type Shape,
	type SpanRow,
	spansOf,
} from '../batch.ts';
import { limits } from '../limits.ts';
import { type Input, type Output, type QueryName, queries } from '../queries.ts';
import { SqliteStore, type StoreParts } from './sqlite-store.ts';

export const startMs = Date.UTC(2027, 0, 1);
export const traceIdOf = (number: number): string => number.toString(16).padStart(32, '0');
const spanIdOf = (number: number): string => traceIdOf(number).slice(16);

export interface Sketch extends Partial<Shape>, Partial<Pick<SpanRow, 'startMs' | 'durationMs'>> {
	readonly trace: number;
	readonly id?: number;
	readonly parent?: number;
}

/** A batch of the process `one`, unless `more` has a resource. */
export function batchOf(
	sketches: readonly Sketch[],
	more: Partial<Batch> = {},
	nowMs = startMs,
): Batch {
	const rows = sketches.map(
		({ trace, id = 1, parent, startMs = nowMs, durationMs = 1, ...shape }): SpanRow => ({
			trace: traceIdOf(trace),
			span: spanIdOf(id),
			parent: parent ? spanIdOf(parent) : '',
			startMs,
			durationMs,
			shape: {
				...({ name: 'place', kind: 'server', service: 'orders', peer: undefined } as const),
				failed: false,
				outcome: shape.failed ? 'broken' : 'ok',
				attributes: {},
				...shape,
			},
		}),
	);
	return { ...from('one', 'first'), spans: spansOf(rows), lines: [], metrics: [], ...more };
}

/** The resource of a process; without a run, of an external one. */
export function from(instance: string, run?: string): Pick<Batch, 'resource'> {
	return {
		resource: {
			'service.name': run ? 'orders' : instance,
			'service.instance.id': instance,
			...(run && { 'flotilla.run.id': run }),
		},
	};
}

export function metricOf(
	name: string,
	kind: Metric['kind'],
	points: readonly Partial<Point>[],
): Metric {
	const usual = { labels: {}, startMs, timeMs: startMs, sum: 1, count: 0 };
	return {
		name,
		kind,
		unit: '',
		help: '',
		isDelta: false,
		points: points.map((one) => ({ ...usual, ...one })),
	};
}

/** Makes a value for each number from 1 to `count`. */
export function times<Value>(count: number, make: (number: number) => Value): Value[] {
	return Array.from({ length: count }, (_, index) => make(index + 1));
}

/** A store in a temporary file, with a clock that the test turns. */
export class TestStore implements Disposable {
	readonly path = join(mkdtempSync(join(tmpdir(), 'flotilla-store-')), 'telemetry.db');
	readonly warnings: string[] = [];
	readonly #parts: StoreParts;
	nowMs = startMs;
	store: SqliteStore;

	constructor(parts: Partial<StoreParts> = {}) {
		this.#parts = {
			path: this.path,
			sizeBytes: limits.storeBytes,
			searchMs: Number.POSITIVE_INFINITY,
			nowMs: () => this.nowMs,
			warn: (warning) => this.warnings.push(warning),
			...parts,
		};
		this.store = new SqliteStore(this.#parts);
	}

	write(spans: readonly Sketch[], more?: Partial<Batch>): void {
		this.store.write([batchOf(spans, more, this.nowMs)]);
	}

	/** Checks input and result against their schemas. */
	async ask<Name extends QueryName>(name: Name, input = {} as Input<Name>): Promise<Output<Name>> {
		queries[name].input.parse(input);
		return queries[name].output.parse(await this.store.ask(name, input)) as Output<Name>;
	}

	/** Follows the cursors of a search. */
	async pages<Name extends 'traces' | 'logs'>(
		name: Name,
		input: Input<Name>,
	): Promise<Output<Name>[]> {
		const page = await this.ask(name, input);
		return page.next === undefined
			? [page]
			: [page, ...(await this.pages(name, { ...input, cursor: page.next }))];
	}

	/** The numbers of the matching traces. */
	async found(input: Input<'traces'> = {}): Promise<number[]> {
		const pages = await this.pages('traces', input);
		return pages.flatMap(({ rows }) => rows.map(({ traceId }) => Number.parseInt(traceId, 16)));
	}

	restart(during?: () => void): void {
		this.store.close();
		during?.();
		this.store = new SqliteStore(this.#parts);
	}

	[Symbol.dispose](): void {
		this.store.close();
		rmSync(join(this.path, '..'), { recursive: true });
	}
}

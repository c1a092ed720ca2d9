import { setTimeout } from 'node:timers/promises';
import type { LogLine, Trace } from '@flotilla/opentelemetry/queries';
import { firstLine, printRows, rate, table, UsageError } from '@flotilla/server/cli';
import { type AskedConsole, withConsole } from './client.ts';

const PAGE_ROWS = 200;
const FOLLOW_EVERY_MS = 1_000;
const TOP_SINCE_MS = 60_000;
const INDENTS_MAX = 20;

interface Search extends AskedConsole {
	readonly service?: string;
	/** Milliseconds. */
	readonly since?: number;
	readonly count: number;
	readonly trace?: string;
	readonly json?: boolean;
}

interface TraceSearch extends Search {
	readonly operation?: string;
	readonly failed?: boolean;
	readonly slower?: number;
}

interface LogSearch extends Search {
	readonly text?: string;
	readonly level?: LogLine['level'];
	readonly follow?: boolean;
}

const iso = (timeMs: number): string => new Date(timeMs).toISOString();
const milliseconds = (ms: number): string => `${rate(ms)} ms`;
const scopeOf = ({ service, since }: Search) => ({
	service,
	fromMs: since === undefined ? undefined : Math.max(0, Date.now() - since),
});

export function traces(search: TraceSearch): Promise<void> {
	const { trace: traceId, operation, failed, slower: minMs, count, json } = search;
	return withConsole(search, async (api) => {
		if (traceId !== undefined) {
			const { trace } = await api.trace({ traceId });
			if (trace === null)
				throw new UsageError(`The trace ${traceId} has not arrived, or was not kept.`);
			return printRows([trace], json, () => spanTable(trace));
		}
		const found = await paged(count, (page) =>
			api.traces({ ...scopeOf(search), ...page, operation, failed, minMs }),
		);
		const rows = found.map((row) => [
			row.traceId,
			iso(row.startMs),
			row.name,
			milliseconds(row.durationMs),
			`${row.spanCount}`,
			row.outcome,
		]);
		printRows(found, json, () =>
			rows.length === 0
				? 'No trace matches.'
				: table([['TRACE', 'BEGAN', 'NAME', 'DURATION', 'SPANS', 'OUTCOME'], ...rows]),
		);
	});
}

function spanTable({ spans, startMs }: Trace): string {
	const depths = new Map<string | undefined, number>();
	const rows = spans.map((span) => {
		const depth = Math.min(INDENTS_MAX, (depths.get(span.parentId) ?? -1) + 1);
		depths.set(span.spanId, depth);
		const error = firstLine(String(span.attributes['error.message'] ?? ''));
		return [
			'  '.repeat(depth) + span.name,
			span.service,
			milliseconds(span.startMs - startMs),
			milliseconds(span.durationMs),
			`${span.outcome} ${error}`,
		];
	});
	return table([['SPAN', 'SERVICE', 'AFTER', 'DURATION', 'OUTCOME'], ...rows]);
}

export function logs(search: LogSearch): Promise<void> {
	const { text, level, trace: traceId, follow, json } = search;
	return withConsole(search, async (api) => {
		let afterId: number | undefined;
		for (let { count } = search; ; count = Infinity) {
			const found = await paged(count, (page) =>
				api.logs({ ...scopeOf(search), ...page, text, level, traceId, afterId }),
			);
			afterId = found[0]?.id ?? afterId;
			const lines = found.toReversed().sort((a, b) => a.timeMs - b.timeMs);
			if (lines.length > 0 || !follow)
				printRows(lines, json, () => table(lines.map(cellsOf)) || 'No line matches.');
			if (!follow) return;
			await setTimeout(FOLLOW_EVERY_MS);
		}
	});
}

function cellsOf({ timeMs, level, service, message, fields }: LogLine): readonly string[] {
	const rest = Object.entries(fields).map(([name, value]) => `${name}=${firstLine(String(value))}`);
	return [iso(timeMs), level, service, [message, ...rest].join(' ')];
}

export function top(search: Search): Promise<void> {
	const scope = scopeOf({ since: TOP_SINCE_MS, ...search });
	return withConsole(search, async (api) => {
		const found = await paged(search.count, (page) => api.operations({ ...scope, ...page }));
		const rows = found.map((row) => [
			row.service,
			row.operation,
			`${rate(row.perSecond)}/s`,
			`${row.calls}`,
			`${row.failed}`,
			milliseconds(row.p50Ms),
			milliseconds(row.p99Ms),
		]);
		printRows(found, search.json, () =>
			rows.length === 0
				? 'Nothing was called in this time.'
				: table([['SERVICE', 'OPERATION', 'RATE', 'CALLS', 'FAILED', 'P50', 'P99'], ...rows]),
		);
	});
}

/** Follows the cursor until there are enough rows, or no more. */
async function paged<Row>(
	count: number,
	ask: (page: {
		limit: number;
		cursor: string | undefined;
	}) => Promise<{ readonly rows: readonly Row[]; readonly next?: string | undefined }>,
): Promise<readonly Row[]> {
	const found: Row[] = [];
	let cursor: string | undefined;
	do {
		const { rows, next } = await ask({ limit: Math.min(PAGE_ROWS, count - found.length), cursor });
		found.push(...rows);
		cursor = next;
	} while (cursor !== undefined && found.length < count);
	return found;
}

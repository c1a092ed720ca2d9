import type { Mark } from '../queries.ts';
import { longWindowMs } from './evaluate.ts';
import type { Search } from './search.ts';
import { trace } from './traces.ts';

/**
 * The marks of the long window that a bad call of an operation may have met, newest first. A fault of services that the
 * call never touched is not among them.
 */
export function suspectsOf(search: Search, operation: string, traceId: string | undefined): Mark[] {
	const rows = search.tables.all<Mark & { hit: string | null }>(
		`select marks.*, services as hit from marks left join mark_services on mark = id
		where toMs >= ?1 and fromMs between ?1 and ?2 order by fromMs desc`,
		search.nowMs - longWindowMs,
		search.nowMs,
	);
	const needsTrace = traceId !== undefined && rows.some(({ hit }) => hit !== null);
	const touched = needsTrace ? servicesBelow(search, operation, traceId) : new Set();
	return rows.flatMap(({ hit, ...mark }) => {
		const isCleared =
			hit !== null && touched.size > 0 && touched.isDisjointFrom(new Set(JSON.parse(hit)));
		return isCleared ? [] : [mark];
	});
}

/** The services that the calls of an operation in a trace have waited for, with their callers. */
function servicesBelow(search: Search, operation: string, traceId: string): Set<string> {
	const [below, services] = [new Set<string | undefined>(), new Set<string>()];
	for (const span of trace(search, { traceId })?.spans ?? []) {
		const isQueued = span.kind === 'consumer' || span.kind === 'producer';
		if (span.name !== operation && (isQueued || !below.has(span.parentId))) continue;
		below.add(span.spanId);
		services.add(span.service).add(span.peer ?? span.service);
	}
	return services;
}

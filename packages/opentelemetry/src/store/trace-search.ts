import type { Input, Output, TraceSummary } from '../queries.ts';
import { endless, limitOf, type Search } from './search.ts';
import type { Digest, TraceRow } from './traces.ts';

const sliceRows = 250;

export async function traces(search: Search, input: Input<'traces'>): Promise<Output<'traces'>> {
	const { fromMs = 0, toMs = endless, traceId = '', failed, cursor } = input;
	let [atMs = toMs, id = endless] = cursor?.split(':').map(Number) ?? [];
	// The plus keeps SQLite from the index of a column: few digits match too many ids.
	const [time, ids] = traceId.length > 2 ? ['+atMs', 'traceId'] : ['atMs', '+traceId'];
	const sql = `select id, atMs, summary, digest from traces
		where ${time} between ?1 and ?2 and (+atMs < ?2 or +id < ?3) and ${ids} between ?4 and ?4 || 'g'
		${failed ? 'and failed = 1' : ''} order by ${time} desc, id desc limit ${sliceRows}`;
	const rows: TraceSummary[] = [];
	do {
		const slice = search.tables.all<TraceRow>(sql, fromMs, atMs, id, traceId);
		for (const row of slice) {
			if (matches(JSON.parse(row.digest), input)) {
				if (rows.length === limitOf(input)) return { rows, next: `${atMs}:${id}` };
				rows.push(JSON.parse(row.summary));
			}
			({ atMs, id } = row);
		}
		if (slice.length < sliceRows) return { rows };
	} while (await search.hasTime());
	return { rows, next: `${atMs}:${id}` };
}

function matches(digests: readonly Digest[], wanted: Input<'traces'>): boolean {
	if (wanted.failed === false && digests.some((digest) => digest[5])) return false;
	return digests.some(
		([service, name, from, to, outcome, failed, durationMs]) =>
			// A database, or a service that is down, records no spans itself.
			[service, to].includes(wanted.service ?? service) &&
			name === (wanted.operation ?? name) &&
			from === (wanted.from ?? from) &&
			to === (wanted.to ?? to) &&
			outcome === (wanted.outcome ?? outcome) &&
			failed === (wanted.failed ?? failed) &&
			durationMs >= (wanted.minMs ?? 0),
	);
}

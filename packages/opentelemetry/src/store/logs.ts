import type { Line } from '../batch.ts';
import { limits } from '../limits.ts';
import { severities } from '../otlp/messages.ts';
import type { Input, LogLine, Output } from '../queries.ts';
import { plausible } from './clocks.ts';
import { endless, limitOf, type Search } from './search.ts';
import type { Tables } from './tables.ts';

interface LogRow {
	readonly id: number;
	readonly line: string;
}

const sliceRows = 20_000;

export function writeLines(
	tables: Tables,
	lines: readonly Line[],
	{
		instance,
		atMs,
		nowMs,
	}: { readonly instance: string; readonly atMs: number; readonly nowMs: number },
): void {
	const texts = lines.map((line) => {
		const { timeMs, level, service, traceId = null, message, fields } = line;
		const id = tables.insert(
			'insert into logs values (null, ?, ?, ?, ?, ?, ?)',
			nowMs,
			plausible(timeMs, atMs) ?? atMs,
			severities[level],
			service,
			traceId,
			JSON.stringify({ ...line, timeMs: timeMs || atMs, instance }),
		);
		return [id, [message, ...Object.values(fields)].join('\n')];
	});
	for (const text of texts)
		tables.run('insert into words (rowid, text) values (cast(? as integer), ?)', ...text);
}

export function linesOfTrace(tables: Tables, traceId: string): LogLine[] {
	const sql = 'select id, line from logs where traceId = ? order by id limit ?';
	const rows = tables.all<LogRow>(sql, traceId, limits.resultRows);
	return rows.slice(0, fitting(rows)).map(lineOf);
}

export async function logs(search: Search, input: Input<'logs'>): Promise<Output<'logs'>> {
	const { tables } = search;
	const { fromMs = 0, afterId = 0, cursor = `${endless}` } = input;
	const firstId =
		tables.number('select id from logs where arrivedMs >= ? order by arrivedMs limit 1', fromMs) ||
		endless;
	const lowest = Math.max(firstId, afterId + 1);
	let highest = Math.min(Number.parseInt(cursor, 10), tables.number('select max(id) from logs'));
	const { sql, values } = statementOf(input);
	const rows: LogRow[] = [];
	do {
		const from = Math.max(lowest, highest - sliceRows + 1);
		// The full-text index uses only bounds that are integers.
		const slice = tables.all<LogRow>(
			sql,
			...values,
			BigInt(from),
			BigInt(highest),
			limitOf(input) + 1 - rows.length,
		);
		rows.push(...slice);
		const count = Math.min(limitOf(input), fitting(rows));
		if (rows.length > count)
			return { next: String(rows[count]?.id), rows: rows.slice(0, count).map(lineOf) };
		if (from === lowest) return { rows: rows.map(lineOf) };
		highest = from - 1;
	} while (await search.hasTime());
	return { rows: rows.map(lineOf), next: String(highest) };
}

/** How many of the rows one response holds. Clients reject a larger one, so its lines could never be shown. */
function fitting(rows: readonly LogRow[]): number {
	let sizeBytes = 0;
	const beyond = rows.findIndex(({ line }) => {
		sizeBytes += Buffer.byteLength(line);
		return sizeBytes > limits.pageBytes;
	});
	return beyond === -1 ? rows.length : Math.max(1, beyond);
}

function statementOf({ text = '', level, service, traceId, fromMs, toMs }: Input<'logs'>) {
	// Quotes make plain words of the operators of FTS5. Each `*` reads all words with that beginning, without a pause.
	const words = text
		.match(/[^\s"\0]+/g)
		?.map((word, at, all) => `"${word}"${all.length - at <= limits.searchPrefixes ? '*' : ''}`)
		.join(' ');
	const conditions = Object.entries({
		'words match ?': words,
		'severity >= ?': level && severities[level],
		'service = ?': service,
		'traceId = ?': traceId,
		'atMs >= ?': fromMs,
		'atMs <= ?': toMs,
	}).filter(([, value]) => value !== undefined);
	const [source, id] = words
		? ['words cross join logs on id = words.rowid', 'words.rowid']
		: ['logs', 'id'];
	const where = [...conditions.map(([condition]) => condition), `${id} between ? and ?`].join(
		' and ',
	);
	return {
		sql: `select id, line from ${source} where ${where} order by ${id} desc limit ?`,
		values: conditions.map(([, value]) => value ?? null),
	};
}

function lineOf({ id, line }: LogRow): LogLine {
	return { id, ...JSON.parse(line) };
}

import { limits } from '../limits.ts';
import type { Alert, Input, Output } from '../queries.ts';
import {
	causeOf,
	evaluate,
	followsWithinMs,
	longWindowMs,
	type Slot,
	textOf,
	totalOf,
} from './evaluate.ts';
import { marks } from './processes.ts';
import { endless, pageOf, type Search } from './search.ts';
import { steps } from './series.ts';
import { fromStoredSlo, type StoredSlo } from './stored-slo.ts';
import type { Tables } from './tables.ts';

interface AlertRow {
	readonly id: number;
	readonly objective: string;
	readonly untilMs: number | null;
	readonly alert: string;
}

type StoredAlert = StoredSlo & Pick<Alert, 'sinceMs' | 'reached' | 'follows' | 'traceId'>;

const [{ stepMs }] = steps;

/** The SLOs with calls in the long window, by their JSON. */
function recentSlots({
	tables,
	nowMs,
}: Search): Map<string, (Slot & { readonly series: number })[]> {
	const times = Array.from(
		{ length: longWindowMs / stepMs },
		(_, age) => nowMs - (nowMs % stepMs) - age * stepMs,
	);
	const rows = tables.all<Slot & { series: number; labels: string }>(
		`select labels, series, atMs, sum(count) as count, sum(failed) as failed
		from points cross join series on series.id = points.series
		where stepMs = ? and atMs in (select value from json_each(?)) and labels ->> 'share' is not null
		and points.metric = (select id from metrics where name = 'objectives' and kind = 'derived')
		group by series, atMs order by series, atMs`,
		stepMs,
		JSON.stringify(times),
	);
	return Map.groupBy(rows, ({ labels }) => labels);
}

/**
 * Raises and ends alerts. Returns those that it has raised.
 *
 * @param misses By series of an SLO, the id of a trace that missed it.
 */
export function reviewAlerts(search: Search, misses: ReadonlyMap<number, string>): Alert[] {
	const { tables, nowMs } = search;
	const recent = recentSlots(search);
	const open = new Map(
		tables
			.all<AlertRow>('select * from alerts where untilMs is null')
			.map((row) => [row.objective, row.id]),
	);
	const raised: Alert[] = [];
	for (const key of new Set([...recent.keys(), ...open.keys()])) {
		const slo: StoredSlo = JSON.parse(key);
		// The bad calls of an alert that has ended do not count for the next one.
		const endedMs = tables.number('select max(untilMs) from alerts where objective = ?', key);
		const slots = (recent.get(key) ?? []).filter(({ atMs }) => atMs + stepMs > endedMs);
		const verdict = evaluate(slots, slo.share, nowMs);
		const id = open.get(key);
		if (id !== undefined && verdict.is === 'met') {
			tables.run('update alerts set untilMs = ?, isTold = 0 where id = ?', nowMs, id);
		}
		if (id !== undefined || verdict.is !== 'missed') continue;
		const before = marks(search, {
			fromMs: verdict.sinceMs - followsWithinMs,
			toMs: verdict.sinceMs + stepMs,
		});
		const follows = causeOf(before.rows, verdict.sinceMs);
		// A step may begin before its cause.
		const sinceMs = Math.max(verdict.sinceMs, follows?.fromMs ?? 0);
		const traceId = misses.get(slots[0]?.series ?? 0);
		const alert = JSON.stringify({
			...slo,
			sinceMs,
			reached: verdict.reached,
			follows,
			traceId,
		});
		raised.push(
			...tables
				.all<AlertRow>(
					'insert into alerts values (null, ?, ?, null, 0, ?) returning *',
					key,
					sinceMs,
					alert,
				)
				.map(alertOf),
		);
	}
	return raised;
}

/**
 * Posts each alert of the last day whose state the webhook has not accepted yet.
 *
 * @throws {Error} The webhook has failed. The next call repeats the alert.
 */
export async function postAlerts(tables: Tables, webhook: string, nowMs: number): Promise<void> {
	const sql =
		'select * from alerts where not isTold and (untilMs is null or untilMs > ?) order by id limit 20';
	for (const row of tables.all<AlertRow>(sql, nowMs - limits.keepFineMs)) {
		const response = await fetch(webhook, {
			method: 'POST',
			headers: { 'content-type': 'application/json' },
			body: JSON.stringify({
				status: row.untilMs === null ? 'firing' : 'resolved',
				...alertOf(row),
			}),
			redirect: 'error',
			signal: AbortSignal.timeout(limits.requestMs),
		});
		await response.body?.cancel();
		if (!response.ok) throw new Error(`status ${response.status}`);
		tables.run('update alerts set isTold = 1 where id = ? and untilMs is ?', row.id, row.untilMs);
	}
}

export function alerts(search: Search, input: Input<'alerts'>): Output<'alerts'> {
	const sql =
		'select * from alerts where (untilMs is null or untilMs >= ?) and sinceMs <= ? order by untilMs is null desc, id desc';
	const page = search.page<AlertRow>(input, sql, input.fromMs ?? 0, input.toMs ?? endless);
	return { ...page, rows: page.rows.map(alertOf) };
}

export function slos(search: Search, input: Input<'slos'>): Output<'slos'> {
	const rows = [...recentSlots(search)].map(([key, slots]) => {
		const { calls, reached } = totalOf(slots);
		return { ...fromStoredSlo<StoredSlo>(JSON.parse(key)), calls, reached };
	});
	return pageOf(input, rows);
}

function alertOf({ id, untilMs, alert }: AlertRow): Alert {
	const whole = {
		id,
		...fromStoredSlo<StoredAlert>(JSON.parse(alert)),
		...(untilMs !== null && { untilMs }),
	};
	return { ...whole, text: textOf(whole) };
}

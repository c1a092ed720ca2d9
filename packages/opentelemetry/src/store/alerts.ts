import { limits } from '../limits.ts';
import type { Alert, Input, Mark, Output } from '../queries.ts';
import {
	causeOf,
	evaluate,
	longWindowMs,
	type Miss,
	type Slot,
	shortWindowMs,
	slotMs,
	slotOf,
	startOf,
	textOf,
	totalOf,
} from './evaluate.ts';
import { Period } from './period.ts';
import { endless, pageOf, type Search } from './search.ts';
import { fromStoredSlo, type StoredSlo, toStoredSlo } from './stored-slo.ts';
import { suspectsOf } from './suspects.ts';
import type { Tables } from './tables.ts';

interface AlertRow {
	readonly id: number;
	readonly objective: string;
	readonly untilMs: number | null;
	readonly alert: string;
}

/** Alerts of earlier versions lack the optional fields. */
interface StoredAlert
	extends StoredSlo,
		Pick<Alert, 'sinceMs' | 'reached' | 'calls' | 'badCalls' | 'follows' | 'traceId'> {
	readonly raisedMs?: number;
	/** The sum of its slots before `atMs`, which are about to leave the long window. */
	readonly settled?: Slot;
}

/** An SLO with its recent calls. */
interface Review {
	readonly search: Search;
	/** Its JSON. */
	readonly key: string;
	readonly slo: StoredSlo;
	readonly slots: readonly Slot[];
	/** The latest bad call. */
	readonly traceId: string | undefined;
}

/** The SLOs with calls in the long window, by their JSON. */
function recentSlots({
	tables,
	nowMs,
}: Search): Map<string, (Slot & { readonly series: number })[]> {
	const times = Array.from(
		{ length: longWindowMs / slotMs },
		(_, age) => slotOf(nowMs) - age * slotMs,
	);
	const rows = tables.all<Slot & { series: number; labels: string }>(
		`select labels, series, atMs, sum(count) as count, sum(failed) as failed
		from points cross join series on series.id = points.series
		where stepMs = ? and atMs in (select value from json_each(?)) and labels ->> 'share' is not null
		and points.metric = (select id from metrics where name = 'objectives' and kind = 'derived')
		group by series, atMs order by series, atMs`,
		slotMs,
		JSON.stringify(times),
	);
	return Map.groupBy(rows, ({ labels }) => labels);
}

/**
 * Raises, updates and ends alerts. Returns those that it has raised.
 *
 * @param misses By series of an SLO, the id of a trace that missed it.
 */
export function reviewAlerts(search: Search, misses: ReadonlyMap<number, string>): Alert[] {
	const recent = recentSlots(search);
	const rows = search.tables.all<AlertRow>('select * from alerts where untilMs is null');
	const open = new Map(rows.map((row) => [row.objective, row]));
	return [...new Set([...recent.keys(), ...open.keys()])].flatMap((key) => {
		const slots = recent.get(key) ?? [];
		const traceId = misses.get(slots[0]?.series ?? 0);
		const review = { search, key, slo: JSON.parse(key), slots, traceId };
		const row = open.get(key);
		return row === undefined || update(review, row) === 'ended' ? raise(review) : [];
	});
}

function raise(review: Review): Alert[] {
	const { search, key, slo, slots, traceId } = review;
	const { tables, nowMs } = search;
	// The bad calls of an alert that has ended do not count for the next one.
	const endedMs = tables.number('select max(untilMs) from alerts where objective = ?', key);
	const miss = missSince(review, endedMs);
	if (miss === undefined) return [];
	const follows = causeOf(suspectsOf(search, slo.operation, traceId), miss);
	const sinceMs = Math.max(startOf(miss, follows), endedMs);
	const alert = counted({ ...slo, sinceMs, raisedMs: nowMs, follows, traceId }, slots, nowMs);
	const sql = 'insert into alerts values (null, ?, ?, null, 0, ?) returning *';
	return tables.all<AlertRow>(sql, key, Math.floor(sinceMs), JSON.stringify(alert)).map(alertOf);
}

/** Counts the new calls of an open alert. It ends when its SLO is met, or when a new miss has another cause. */
function update(review: Review, row: AlertRow): 'open' | 'ended' {
	const { search, slo, slots } = review;
	const { tables, nowMs } = search;
	const alert: StoredAlert = JSON.parse(row.alert);
	const isMet = evaluate(slots, slo.share, nowMs).is === 'met';
	const next = isMet ? undefined : nextCause(review, alert);
	const own = slots.filter(({ atMs }) => next === undefined || atMs < slotOf(next.fromMs));
	const follows = alert.follows ?? lateCause(review, alert);
	const text = JSON.stringify(counted({ ...alert, follows }, own, nowMs));
	if (text !== row.alert) tables.run('update alerts set alert = ? where id = ?', text, row.id);
	if (!isMet && next === undefined) return 'open';
	const untilMs = next?.fromMs ?? nowMs;
	tables.run('update alerts set untilMs = ?, isTold = 0 where id = ?', untilMs, row.id);
	return 'ended';
}

function missSince({ search, slo, slots }: Review, fromMs: number): Miss | undefined {
	const own = slots.filter(({ atMs }) => atMs >= slotOf(fromMs));
	const verdict = evaluate(own, slo.share, search.nowMs);
	if (verdict.is !== 'missed') return undefined;
	return { slots, target: slo.share, sinceMs: verdict.sinceMs };
}

/** The cause of a new miss, after the operation had recovered for less than the short window. */
function nextCause(review: Review, { sinceMs, raisedMs = sinceMs }: StoredAlert): Mark | undefined {
	const { search, slo, slots, traceId } = review;
	const suspects = suspectsOf(search, slo.operation, traceId);
	return suspects.find((mark) => {
		const before = slots.findLast(({ atMs }) => atMs < slotOf(mark.fromMs));
		if (mark.fromMs <= raisedMs || before === undefined || before.atMs <= sinceMs) return false;
		const miss = totalOf([before]).reached >= slo.share && missSince(review, mark.fromMs);
		return miss && causeOf(suspects, miss) === mark;
	});
}

/** The spans that connect a bad call with a fault may arrive after the alert. */
function lateCause({ search, slo, slots }: Review, alert: StoredAlert): Mark | undefined {
	const { sinceMs, raisedMs = 0, traceId } = alert;
	if (search.nowMs > raisedMs + shortWindowMs) return undefined;
	const suspects = suspectsOf(search, slo.operation, traceId);
	return causeOf(
		suspects.filter(({ fromMs }) => fromMs <= raisedMs),
		{ slots, target: slo.share, sinceMs: slotOf(sinceMs) },
	);
}

/** Adds the numbers of all calls since the start of an alert. */
function counted(
	alert: Omit<StoredAlert, 'reached'>,
	slots: readonly Slot[],
	nowMs: number,
): StoredAlert {
	const { settled: before = { atMs: slotOf(alert.sinceMs), count: 0, failed: 0 } } = alert;
	const later = slots.filter(({ atMs }) => atMs >= before.atMs);
	const edgeMs = Math.max(before.atMs, slotOf(nowMs - longWindowMs + shortWindowMs));
	const old = totalOf([before, ...later.filter(({ atMs }) => atMs < edgeMs)]);
	const { calls, bad, reached } = totalOf([before, ...later]);
	const settled = { atMs: edgeMs, count: old.calls, failed: old.bad };
	return { ...alert, calls, badCalls: bad, reached, settled };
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

export async function slos(search: Search, input: Input<'slos'>): Promise<Output<'slos'>> {
	const recent: Map<string, readonly Slot[]> = recentSlots(search);
	for (const slo of await announcedSlos(search))
		recent.getOrInsert(JSON.stringify(slo, Object.keys(slo).sort()), []);
	const rows = [...recent].map(([key, slots]) => {
		const { calls, reached } = totalOf(slots);
		return { ...fromStoredSlo<StoredSlo>(JSON.parse(key)), calls, reached };
	});
	return pageOf(input, rows);
}

/** The SLOs that processes have reported in the last minute, called or not. */
async function announcedSlos(search: Search): Promise<StoredSlo[]> {
	const found = new Map<number, StoredSlo>();
	const period = new Period(search, { fromMs: search.nowMs - shortWindowMs });
	await period.read({ name: 'flotilla.slo.target', kind: 'gauge' }, (point, labels) => {
		const { 'rpc.service': contract, 'rpc.method': method } = labels;
		const latencyMs = Number(labels.latency_ms);
		// A mean of equal values has a rounding error.
		const target = Number((point.sum / point.count).toPrecision(12));
		if (!(Number.isFinite(latencyMs) && target > 0 && target < 1)) return;
		const [service = ''] = String(contract).split('@');
		const operation = `${contract}/${method}`;
		found.set(point.series, toStoredSlo({ service, operation, latencyMs, target }));
	});
	return [...found.values()];
}

function alertOf({ id, untilMs, alert }: AlertRow): Alert {
	const { raisedMs: _, settled: __, ...shown }: StoredAlert = JSON.parse(alert);
	const whole = { id, ...fromStoredSlo(shown), ...(untilMs !== null && { untilMs }) };
	return { ...whole, text: textOf(whole) };
}

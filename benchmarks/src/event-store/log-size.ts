import assert from 'node:assert/strict';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { ReadStart } from 'flotilla';
import { median, roundTo } from '../harness/statistics.ts';
import type { Observation } from '../harness/subject.ts';
import { openScratch } from '../load/scratch.ts';
import { linesOf } from './event-store.ts';
import { type FlotillaStore, Order, open } from './flotilla.ts';

const ATTEMPTS = 200;
const ROWS_AT_ONCE = 10_000;
/** The times of the events: 100 a second. */
const [FIRST_MS, APART_MS] = [Date.UTC(2020, 0), 10];
const REPLAYED_MAX = 1_000_000;

/** Grows one log to each size, and measures the median milliseconds of its operations, and the memory of a replay. */
export async function* costsBySize(
	sizes: readonly number[],
	onPostgres: boolean,
): AsyncGenerator<Observation> {
	await using opened = new AsyncDisposableStack();
	const options = { ...(await openScratch(opened, onPostgres)).scratch, use: 'replays' } as const;
	let store = await open(options);
	opened.defer(() => store.close());
	let filled = 0;
	for (const events of sizes) {
		for (; filled < events; filled += ROWS_AT_ONCE) await fill(store, filled);
		const restartMs = await medianMs(3, async () => {
			await store.close();
			store = await open(options);
		});
		// Spread over the whole log, so that no cache of the process has them.
		const order = (n: number): number => (n * events) / 10 / ATTEMPTS;
		const loadMs = await medianMs(ATTEMPTS, (n) =>
			store.inside(async ({ read }) =>
				assert.ok((await read((t) => Order.at(t, `o${order(n)}`))).version >= 10),
			),
		);
		const appendMs = await medianMs(ATTEMPTS, (n) => store.append(linesOf(order(n) + 1, 1)));
		const seekMs = await medianMs(20, (n) =>
			replay(store, { time: new Date(FIRST_MS + (events * APART_MS * n) / 20) }, () => true),
		);
		yield {
			events,
			restartMs,
			loadMs,
			appendMs,
			seekMs,
			...(await replayCosts(store, Math.min(events, REPLAYED_MAX))),
		};
	}
}

/** Adds streams of ten events by SQL. Their rows have the usual sizes, but no valid hashes. */
function fill(store: FlotillaStore, first: number): Promise<unknown> {
	const hash = 'f'.repeat(64);
	const context = JSON.stringify({
		traceparent: `00-${'1'.repeat(32)}-${'1'.repeat(16)}-01`,
		cause: { address: 'orders@1/add', id: crypto.randomUUID() },
	});
	return store.inside(({ tx }) =>
		tx(async (t) => {
			await t.run`
				with recursive numbers (n) as (
					select cast(${first} as bigint) union all select n + 1 from numbers where n + 1 < ${first + ROWS_AT_ONCE})
				insert into flotilla_log (position, id, event, ordering_key, data, context, emitted_at_ms, stream, version, hash)
				select (select coalesce(max(position), 0) from flotilla_log) + 1 + n - ${first},
					'00000000-0000-7000-8000-' || (100000000000 + n), 'orders@1/added', 'o' || (n / 10),
					'{"orderId":"o' || (n / 10) || '","n":' || n || ',"sku":"sku-1","note":"Please leave it at the door."}',
					${context}, ${FIRST_MS} + n * ${APART_MS}, 'order/o' || (n / 10), n % 10 + 1, ${hash}
				from numbers`;
			await t.run`
				insert into flotilla_streams (stream, version, hash, at_ms)
				select stream, version, hash, emitted_at_ms from (
					select * from flotilla_log where position is not null order by position desc limit ${ROWS_AT_ONCE}
				) as newest where version = 10`;
		}),
	);
}

function replay(store: FlotillaStore, from: ReadStart, isLast: () => boolean): Promise<void> {
	return store.inside(async ({ events }) => {
		for await (const _ of events({ from })) if (isLast()) return;
	});
}

/** The live heap after the first tenth of a replay and at its end, and the resident memory there. */
async function replayCosts(store: FlotillaStore, replayed: number): Promise<Observation> {
	setFlagsFromString('--expose-gc');
	const collect: () => void = runInNewContext('gc');
	const usages: NodeJS.MemoryUsage[] = [];
	let seen = 0;
	await replay(store, 'start', () => {
		if (++seen !== replayed / 10 && seen !== replayed) return false;
		collect();
		return usages.push(process.memoryUsage()) === 2;
	});
	const [early, late] = usages;
	const mib = (bytes = 0): number => roundTo(bytes / 2 ** 20, 1);
	return {
		replayed,
		earlyHeapMiB: mib(early?.heapUsed),
		lateHeapMiB: mib(late?.heapUsed),
		rssMiB: mib(late?.rss),
	};
}

async function medianMs(attempts: number, work: (n: number) => Promise<unknown>): Promise<number> {
	const durationsMs: number[] = [];
	for (let n = 0; n < attempts; n++) {
		const startMs = performance.now();
		await work(n);
		durationsMs.push(performance.now() - startMs);
	}
	return roundTo(median(durationsMs), 2);
}

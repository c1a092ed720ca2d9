import { writeFile } from 'node:fs/promises';
import { Customers, isConfirmed } from '../checkout/customers.ts';
import { startShop } from '../checkout/running-shop.ts';
import type { ShopKind } from '../checkout/shop-kind.ts';
import { quantile, roundTo } from '../harness/statistics.ts';
import { HttpClient } from '../load/http-client.ts';
import { openLoop, type Sample, type Verdict } from './open-loop.ts';
import { plotOf, type Second } from './plot.ts';

const seconds = { warmUp: 20, capacity: 10, before: 10, overload: 30, after: 15 };
const overloadMs = {
	from: seconds.before * 1_000,
	to: (seconds.before + seconds.overload) * 1_000,
};
/** The timeout of an order. */
const DEADLINE_MS = 10_000;
/** An order that is still pending after this long does not count as goodput. */
const PATIENCE_SECONDS = 5;
/** The flood comes from several addresses, so that it does not end at the limit of connections of one. */
const floodAddresses = ['127.0.0.2', '127.0.0.3', '127.0.0.4', '127.0.0.5'];
const calmAddress = '127.0.0.6';

/**
 * Offers a shop half of its capacity, then three times its capacity, then half again. One client keeps to a tenth throughout.
 * Prints the results, and returns whether they meet the promises.
 *
 * @param picture The file for the plot, if it is wanted.
 */
export async function overload(kind: ShopKind, picture?: URL): Promise<boolean> {
	await using opened = new AsyncDisposableStack();
	const shop = opened.adopt(await startShop(kind), (one) => one.stop());
	const customers = await Customers.of(shop);
	let orders = 0;
	const orderFrom = (addresses: readonly string[]) => {
		const clients = addresses.map((address) =>
			opened.adopt(new HttpClient(shop.client.port, address), (client) => client.close()),
		);
		return async (): Promise<Verdict> => {
			const n = orders++;
			const response = await customers.order(n, PATIENCE_SECONDS, clients[n % clients.length]);
			if (isConfirmed(n, response)) return 'succeeded';
			const isRejected = response.status === 503 && response.head.includes('\r\nretry-after: ');
			return isRejected ? 'rejected' : 'failed';
		};
	};
	const sendFlood = orderFrom(floodAddresses);
	await closedLoop(sendFlood, seconds.warmUp);
	const capacity = await closedLoop(sendFlood, seconds.capacity);
	const phases = [
		{ seconds: seconds.before, perSecond: 0.4 * capacity },
		{ seconds: seconds.overload, perSecond: 2.9 * capacity },
		{ seconds: seconds.after, perSecond: 0.4 * capacity },
	];
	const calmPhases = phases.map((phase) => ({ ...phase, perSecond: 0.1 * capacity }));
	const [flood, calm] = await Promise.all([
		openLoop(phases, sendFlood),
		openLoop(calmPhases, orderFrom([calmAddress])),
	]);
	const timeline = timelineOf(flood, calm);
	const result = resultOf({ capacity, flood, calm, timeline });
	for (const line of [...timeline, result]) console.log(JSON.stringify(line));
	if (picture !== undefined) await writeFile(picture, plotOf(timeline, capacity));
	return result.holds;
}

/** Returns the successes a second of 64 callers, each of which waits for its response. */
async function closedLoop(send: () => Promise<Verdict>, forSeconds: number): Promise<number> {
	const endMs = performance.now() + forSeconds * 1_000;
	let successes = 0;
	const caller = async (): Promise<void> => {
		while (performance.now() < endMs) {
			if ((await send()) === 'succeeded' && performance.now() < endMs) successes++;
		}
	};
	await Promise.all(Array.from({ length: 64 }, caller));
	return Math.round(successes / forSeconds);
}

const having = (samples: readonly Sample[], wanted: Verdict) =>
	samples.filter(({ verdict }) => verdict === wanted);

function p99Of(samples: readonly Sample[]): number {
	const latencies = having(samples, 'succeeded').map(({ latencyMs }) => latencyMs);
	return latencies.length === 0 ? 0 : Math.round(quantile(latencies, 0.99));
}

/** Responses count in the second in which they arrive, and latencies in that of their request. */
function timelineOf(flood: readonly Sample[], calm: readonly Sample[]): Second[] {
	const all = [...flood, ...calm];
	const length = seconds.before + seconds.overload + seconds.after;
	return Array.from({ length }, (_, second) => {
		const isIn = (ms: number): boolean => Math.floor(ms / 1_000) === second;
		const sent = (samples: readonly Sample[]) => samples.filter(({ dueMs }) => isIn(dueMs));
		const ended = all.filter(({ dueMs, latencyMs }) => isIn(dueMs + latencyMs));
		return {
			second,
			offered: sent(all).length,
			succeeded: having(ended, 'succeeded').length,
			rejected: having(ended, 'rejected').length,
			failed: having(ended, 'failed').length,
			floodP99Ms: p99Of(sent(flood)),
			calmP99Ms: p99Of(sent(calm)),
		};
	});
}

interface Run {
	readonly capacity: number;
	readonly flood: readonly Sample[];
	readonly calm: readonly Sample[];
	readonly timeline: readonly Second[];
}

function resultOf({ capacity, flood, calm, timeline }: Run) {
	const all = [...flood, ...calm];
	const during = timeline.slice(seconds.before, seconds.before + seconds.overload);
	const succeeded = during.reduce((sum, second) => sum + second.succeeded, 0);
	const calmDuring = calm.filter(({ dueMs }) => dueMs >= overloadMs.from && dueMs < overloadMs.to);
	// Normal is what the shop showed before, with a margin for the noise of a single second.
	const normalMs = Math.max(100, 2 * p99Of(all.filter(({ dueMs }) => dueMs < overloadMs.from)));
	const isAbnormal = ({ floodP99Ms, rejected, failed }: Second) =>
		floodP99Ms > normalMs || rejected + failed > 0;
	const metrics = {
		capacity,
		goodput: roundTo(succeeded / seconds.overload / capacity, 2),
		failed: having(all, 'failed').length,
		longestMs: Math.round(all.reduce((most, { latencyMs }) => Math.max(most, latencyMs), 0)),
		calmShare: roundTo(having(calmDuring, 'succeeded').length / calmDuring.length, 3),
		calmP99Ms: p99Of(calmDuring),
		normalMs,
		recoverySeconds: timeline.slice(-seconds.after).findLastIndex(isAbnormal) + 1,
	};
	const holds =
		metrics.goodput > 0.85 &&
		metrics.failed === 0 &&
		metrics.longestMs <= DEADLINE_MS + 1_000 &&
		metrics.calmShare >= 0.95 &&
		metrics.recoverySeconds <= 5;
	return { ...metrics, holds };
}

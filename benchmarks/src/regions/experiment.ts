import { setTimeout as sleep } from 'node:timers/promises';
import { report } from '../scaling/commands.ts';
import { type Call, Clients, type Kind } from './clients.ts';
import { durability, linearizability, sessions } from './history.ts';
import { Journal, twoRegions } from './layout.ts';

/** Far above the delays of a busy machine, so that a latency shows how often its call has crossed the link. */
const ROUND_TRIP_MS = 200;
const WARM_UP_MS = 10_000;
const PHASE_MS = 20_000;
const PROMOTION_AFTER_MS = 3_000;
/** The aim for the time from the promotion to the end of the last call that has suffered. */
const RECOVERY_MS = 5_000;
/** A call that takes longer has suffered. */
const SLOW_MS = 1_000;

const WEAK: readonly Kind[] = ['eventual', 'causal'];

/** Runs an app in two regions through a partition and a failover, with each kind of replication. */
export async function regions(): Promise<void> {
	for (const replication of ['asynchronous', 'synchronous'] as const) await runWith(replication);
}

async function runWith(replication: 'asynchronous' | 'synchronous'): Promise<void> {
	await using opened = new AsyncDisposableStack();
	const isSynchronous = replication === 'synchronous';
	const layout = await twoRegions(opened, { roundTripMs: ROUND_TRIP_MS, isSynchronous });
	const clients = new Clients(layout);
	const { calls } = clients;
	const phase = async (): Promise<readonly Call[]> => {
		const first = calls.length;
		await sleep(PHASE_MS);
		return calls.slice(first).filter(({ returnedAt }) => returnedAt < Infinity);
	};
	await sleep(WARM_UP_MS);
	const connected = await phase();

	layout.cut();
	const partitioned = await phase();
	const healths = await Promise.all([layout.us.health(), layout.caller.health()]);
	layout.heal();
	await sleep(WARM_UP_MS);

	// The whole region vanishes: its clients too.
	layout.cut();
	clients.stop('eu');
	const vanishedAt = performance.now();
	await sleep(PROMOTION_AFTER_MS);
	await layout.promote();
	const promotedAt = performance.now();
	await sleep(2 * PHASE_MS);
	clients.stop('us');
	await clients.ended();

	const isReady = healths.every(({ ready }) => ready);
	const common = { replication, roundTripMs: ROUND_TRIP_MS };
	report({ ...common, phase: 'connected', ...summaryOf(connected) }, staysLocal(connected));
	report(
		{ ...common, phase: 'partition', isReady, ...summaryOf(partitioned) },
		isReady && staysLocal(partitioned),
	);

	const suffered = calls.filter(
		({ kind, error, calledAt, returnedAt }) =>
			kind !== 'write in eu' && (error !== undefined || returnedAt - calledAt > SLOW_MS),
	);
	const recoveryMs = Math.round(
		Math.max(...suffered.map(({ returnedAt }) => returnedAt)) - promotedAt,
	);
	const { entries } = await layout.caller.client(Journal).all();
	const { acknowledged, lost, repeated } = durability(calls, entries);
	const lostMs = Math.round(Math.max(0, ...lost.map(({ returnedAt }) => vanishedAt - returnedAt)));
	const failed = (level: Kind) =>
		suffered.filter(({ kind, error }) => kind === level && error).length;
	const weakFailed = { eventual: failed('eventual'), causal: failed('causal') };
	report(
		{
			...common,
			phase: 'failover',
			recoveryMs,
			weakFailed,
			acknowledged,
			lost: lost.length,
			lostMs,
			repeated,
		},
		recoveryMs <= RECOVERY_MS &&
			weakFailed.eventual === 0 &&
			repeated === 0 &&
			(!isSynchronous || lost.length === 0),
	);

	const before = calls.filter(
		({ kind, returnedAt }) => kind === 'write in eu' || returnedAt < vanishedAt,
	);
	const verdictsOf = (part: readonly Call[]) => ({
		strong: linearizability(part, 'strong'),
		causal: sessions(part),
	});
	const [untilFailover, whole] = [verdictsOf(before), verdictsOf(calls)];
	// Stale reads show that the check can fail.
	const eventualAsStrong = linearizability(before, 'eventual');
	const required = Object.values(lost.length === 0 ? whole : untilFailover);
	report(
		{ ...common, phase: 'history', calls: calls.length, untilFailover, whole, eventualAsStrong },
		required.every((verdict) => verdict === 'ok') &&
			(isSynchronous || eventualAsStrong === 'violation'),
	);
}

function staysLocal(calls: readonly Call[]): boolean {
	const weak = calls.filter(({ kind }) => WEAK.includes(kind));
	return weak.length > 0 && weak.every(({ isLocal }) => isLocal);
}

function summaryOf(calls: readonly Call[]): object {
	const byKind = Map.groupBy(calls, ({ kind }) => kind).entries();
	return Object.fromEntries(byKind.map(([kind, own]) => [kind, figuresOf(own)]));
}

/** The latencies are those of the calls that have succeeded. */
function figuresOf(calls: readonly Call[]): object {
	const good = calls.filter(({ error }) => error === undefined);
	const times = good.map(({ calledAt, returnedAt }) => returnedAt - calledAt).sort((a, b) => a - b);
	const at = (share: number) => Math.round(times[Math.floor(share * times.length)] ?? Number.NaN);
	const local = good.filter(({ isLocal }) => isLocal).length;
	return {
		calls: calls.length,
		failed: calls.length - good.length,
		local,
		p50Ms: at(0.5),
		p95Ms: at(0.95),
	};
}

import { adminClient, allPages, WorkAdmin } from 'flotilla/admin';
import { hasResponded } from '../../recording/records.ts';
import type { WorkloadWorld } from '../workload-world.ts';
import { type Backlog, backlogOf } from './backlog.ts';
import { Settling, type Verdict } from './settling.ts';

/** The time without a handler after which the backlog is worth asking for. */
const QUIET_MS = 300;
const BACKLOG_WITHIN_MS = 10_000;
const POLL_EVERY_MS = 1_500;
/** Polls in each period after the first. Each asks all processes for five lists. */
const LATE_POLLS = 10;
/** The platform's own polls notice within this time that a retry has become due. */
const RETRY_WITHIN_MS = 20_000;
/** How far the clock of an instance may be behind: each `clock.jump` moves it by up to an hour. */
const CLOCK_ERROR_MS = 6 * 3_600_000;
const LINES_MAX = 5;

/** Waits until no work is due. Fails the run if the work makes no progress after the faults: see `Settling`. */
export async function drain(host: WorkloadWorld): Promise<Backlog> {
	const { world, recording, settleMs } = host;
	let backlog = await quietBacklog(host);
	const isDrained = (): boolean => backlog.due.length === 0;
	const pollUntil = async (isOver: () => boolean, everyMs: number): Promise<void> => {
		while (!isDrained() && !isOver()) {
			await world.sleep(everyMs);
			backlog = await quietBacklog(host);
		}
	};
	const pollFor = (ms: number, everyMs = POLL_EVERY_MS): Promise<void> => {
		const endMs = world.nowMs() + ms;
		return pollUntil(() => world.nowMs() >= endMs, everyMs);
	};
	await pollUntil(() => host.isHealed(), POLL_EVERY_MS);
	const sinceMs = world.nowMs();
	const settling = new Settling(backlog.due, recording.activity);
	await pollFor(settleMs);
	while (!isDrained()) {
		let verdict = settling.check(backlog.due, recording.activity);
		if (verdict === 'stalled' && (await skipBackoffs(host))) {
			await pollFor(RETRY_WITHIN_MS);
			if (isDrained()) break;
			verdict = settling.check(backlog.due, recording.activity);
		}
		if (verdict !== 'progressing' && !excuse(host, backlog))
			fail(host, backlog, { verdict, sinceMs });
		await pollFor(settleMs, Math.max(POLL_EVERY_MS, settleMs / LATE_POLLS));
	}
	return backlog;
}

/** Makes all retries due: after a long backoff, work may not have run since the faults. @returns Whether there are any. */
async function skipBackoffs({ world }: WorkloadWorld): Promise<boolean> {
	const work = adminClient(WorkAdmin, world);
	try {
		const { items } = await allPages((options) => work.list({ state: 'retrying' }, options));
		const lastMs = Math.max(...items.flatMap(({ nextAttemptAtMs }) => nextAttemptAtMs ?? []));
		const ms = Math.ceil(lastMs + CLOCK_ERROR_MS - Date.now());
		if (ms > 0) world.skipTime(ms);
		// A projection keeps its backoff in a timer, which skipped time does not move.
		for (const { kind, id, service } of items) {
			if (kind === 'projection') await work.retry({ kind, id }, { service });
		}
		return items.length > 0;
	} catch {
		// The backlog reports a process that does not respond.
		return false;
	}
}

/** Stuck work may need the results of a handler that lacks a double. Warns of it instead. @returns Whether it has. */
function excuse({ untested, recording, warn }: WorkloadWorld, { due }: Backlog): boolean {
	const causes = [...untested];
	if (causes.length === 0) return false;
	for (const { handler, text } of due) {
		const run = recording.runs.findLast(
			(one) =>
				(one.kind === 'subscriber' ? one.service : one.address) === handler && !hasResponded(one),
		);
		if (run === undefined || untested.has(run.address)) continue;
		untested.add(run.address);
		const remedy = `It may need the work of ${causes[0]}, which lacks a double. Add that first.`;
		warn(`${handler} is stuck`, `${text}\n${remedy}`, run);
	}
	return untested.size > causes.length;
}

function fail(
	host: WorkloadWorld,
	{ due }: Backlog,
	{ verdict, sinceMs }: { readonly verdict: Verdict; readonly sinceMs: number },
): void {
	const seconds = Math.round((host.world.nowMs() - sinceMs) / 1_000);
	const reason =
		verdict === 'slow'
			? `It was still in progress after ${seconds} s without faults. If it ends later, raise \`settleMs\` or lower \`calls\`.`
			: `It has made no progress in ${host.settleMs} ms without faults (\`settleMs\`).`;
	const lines = [...new Set(due.map(({ text }) => text))].slice(0, LINES_MAX);
	host.fail('eventually', 'all events, jobs and sagas drain', {
		message: [...lines, reason].join('\n'),
		stuck: new Set(due.flatMap(({ handler }) => handler ?? [])),
		isLate: true,
	});
}

/** Work may move between two lists while they are read, so an empty backlog counts only if no handler has run. */
async function quietBacklog(host: WorkloadWorld): Promise<Backlog> {
	const { recording } = host;
	for (let attempts = 1; ; attempts++) {
		host.progressed(BACKLOG_WITHIN_MS);
		await untilQuiet(host);
		const { activity } = recording;
		const backlog = await backlogOf(host);
		// A frequent schedule may never leave it alone.
		if (backlog.due.length > 0 || recording.activity === activity || attempts === 3) return backlog;
	}
}

async function untilQuiet({ world, recording }: WorkloadWorld): Promise<void> {
	for (let polls = 0, seen = -1; seen !== recording.activity && polls < 10; polls++) {
		seen = recording.activity;
		await world.sleep(QUIET_MS);
	}
}

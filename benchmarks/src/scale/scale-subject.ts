import assert from 'node:assert/strict';
import { rowsAt } from '../checkout/postgres-server.ts';
import type { Plan } from '../harness/plan.ts';
import { median } from '../harness/statistics.ts';
import type { Subject } from '../harness/subject.ts';
import { openPostgresProxy } from '../load/postgres-proxy.ts';
import { startWithScratch } from '../load/scratch.ts';
import { type Batch, NotesFleet } from './notes-fleet.ts';
import type { Load } from './notes-process.ts';

/** The conditions of one row. */
export interface Setup extends Load {
	readonly instances: number;
	/** The delay of each response of the server. */
	readonly delayMs: number;
	/** The time that each flush of the WAL takes in addition. */
	readonly flushMs?: number;
}

/** Has the effect of a synchronous standby on the commits of one database. */
async function delayFlushes(url: string, flushMs: number): Promise<void> {
	const [{ fsync } = {}] = await rowsAt(url, 'public', 'show fsync');
	assert.equal(fsync, 'on', 'a server that does not flush ignores `commit_delay`');
	const alter = `alter database ${new URL(url).pathname.slice(1)} set`;
	await rowsAt(
		url,
		'public',
		`${alter} commit_delay = ${flushMs * 1_000}; ${alter} commit_siblings = 0`,
	);
}

/** One operation is a batch of commands with the delivery of their events. */
export function scaleSubject(
	{ instances, delayMs, flushMs, ...load }: Setup,
	plan: Plan,
): Promise<Subject<Batch>> {
	return startWithScratch(true, async ({ directory, databaseUrl: directUrl = '' }) => {
		await using opened = new AsyncDisposableStack();
		if (flushMs !== undefined) await delayFlushes(directUrl, flushMs);
		const proxy = delayMs > 0 ? opened.use(await openPostgresProxy(directUrl, delayMs)) : undefined;
		const fleet = opened.use(
			new NotesFleet({ url: proxy?.url ?? directUrl, directUrl, directory }),
		);
		await fleet.growTo(instances);
		const commands = load.commands * plan.trials;
		const batches: Batch[] = [];
		const running = opened.move();
		return {
			operationsAtOnce: commands,
			operate: async () => {
				const batch = await fleet.run({ ...load, commands });
				batches.push(batch);
				return batch;
			},
			// The commands have no results. The rows of the subscriber show that they took effect.
			isRight: () => true,
			handlerRuns: () => (load.command === 'addQuietly' ? fleet.added() : fleet.delivered()),
			observe: async () => {
				const last = batches.slice(-plan.rounds);
				const share = median(last.map(({ busiestShare }) => busiestShare));
				return {
					'commands/s': Math.round(median(last.map(({ commandsPerSecond }) => commandsPerSecond))),
					'deliveries of the busiest instance, %': Math.round(share * 100),
				};
			},
			close: () => running.disposeAsync(),
		};
	});
}

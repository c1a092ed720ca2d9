import type { Plan } from '../harness/plan.ts';
import { median } from '../harness/statistics.ts';
import type { Subject } from '../harness/subject.ts';
import { openPostgresProxy } from '../load/postgres-proxy.ts';
import { startWithScratch } from '../load/scratch.ts';
import { type Batch, NotesFleet } from './notes-fleet.ts';

const CALLERS = 64;

/** One operation is a batch of commands with the delivery of their events. */
export function scaleSubject(
	instances: number,
	delayMs: number,
	plan: Plan,
): Promise<Subject<Batch>> {
	return startWithScratch(true, async ({ directory, databaseUrl: directUrl = '' }) => {
		await using opened = new AsyncDisposableStack();
		const proxy = delayMs > 0 ? opened.use(await openPostgresProxy(directUrl, delayMs)) : undefined;
		const fleet = opened.use(
			new NotesFleet({ url: proxy?.url ?? directUrl, directUrl, directory }),
		);
		await fleet.growTo(instances);
		const commands = 400 * plan.trials;
		const batches: Batch[] = [];
		const running = opened.move();
		return {
			operationsAtOnce: commands,
			operate: async () => {
				const batch = await fleet.run({ command: 'add', commands, callers: CALLERS });
				batches.push(batch);
				return batch;
			},
			// The commands have no results. The rows of the subscriber show that they took effect.
			isRight: () => true,
			handlerRuns: () => fleet.delivered(),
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

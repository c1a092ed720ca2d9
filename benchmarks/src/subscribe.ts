import {
	againstEmmett,
	ofEventStores,
	type System,
	subjectOf,
	systems,
} from './event-store/systems.ts';
import { live, replays } from './event-store/workloads.ts';
import type { Bench } from './harness/bench.ts';

function inGroup(group: string, system: System): System {
	return { ...system, group, variant: `${group}, ${system.variant}` };
}

/** A reader follows a log: through its past, and live. */
export const bench: Bench = {
	...ofEventStores,
	name: 'subscribe',
	url: import.meta.url,
	about: [
		'**Replay**: a new reader gets 10,000 stored events in order; the latencies are those of all. A stream of Flotilla validates each event and leaves the cursor to its reader. A consumer of Emmett stores a checkpoint for each event, so it does more; `projection` compares two readers that both store theirs.',
		'**Live**: the time from the start of an append until a reader has the event. A commit wakes the readers of Flotilla. Emmett polls, and its polling interval grows to a second while batches are not full. There is one writer, because Emmett 0.42 skips events of concurrent ones: see `npm run evidence -- writers`.',
	],
	concurrencies: [1],
	subjects: [
		...systems.map((system) => subjectOf(inGroup('replay', system), replays)),
		...systems.map((system) =>
			subjectOf({ ...inGroup('live', system), id: `${system.id}, live` }, live),
		),
	],
	own: ['flotilla', 'flotilla, live'],
	ratios: againstEmmett('replayed events a second', 1, 3),
};

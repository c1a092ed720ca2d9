import { homeShard } from '../../host/registry.ts';
import type { ProjectionProgress } from './admin-contract.ts';
import { cursorIn, type Generation, isLost } from './generations.ts';
import type { ProjectionRuntime } from './runtime.ts';

/** Compares a generation with its logs. Any instance can do that, not only the one that writes it. */
export async function progressOf(
	{ sources, host }: ProjectionRuntime,
	generation: Generation,
): Promise<ProjectionProgress> {
	const { projection, version, number, state, error, cursors, positionsRead, createdAtMs } =
		generation;
	const known = {
		projection,
		version,
		generation: number,
		state,
		error,
	};
	const nowMs = host.clock.wallMs();
	const lag = { lagPositions: 0, lagSeconds: 0 };
	for (const { name, log, events } of sources) {
		// This adds the other shards to `sources`.
		if (log.isSharded && log.shard === homeShard) await log.findShards().catch(() => {});
		const after = cursors[name] ?? 0;
		const page = await log.page({ after, events, count: 1 }).catch(() => undefined);
		if (page === undefined) return { ...known, error: error ?? `${name} does not respond` };
		const cursor = cursorIn(generation, name);
		if (cursor === 'lost' || isLost(cursor, page))
			return { ...known, error: `the log of ${name} went back in time, so it is rebuilt` };
		lag.lagPositions += page.head - Math.max(after, page.first - 1);
		lag.lagSeconds = Math.max(
			lag.lagSeconds,
			(nowMs - (page.events[0]?.emittedAtMs ?? nowMs)) / 1_000,
		);
	}
	if (state !== 'building' || positionsRead === 0) return { ...known, ...lag };
	const perSecond = (positionsRead * 1_000) / Math.max(1, nowMs - createdAtMs);
	return { ...known, ...lag, perSecond, secondsLeft: lag.lagPositions / perSecond };
}

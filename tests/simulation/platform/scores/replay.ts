import type { OutputOf } from 'flotilla';
import type { Total } from './contracts.ts';

export interface Score {
	readonly player: string;
	readonly points: number;
}

/** The rows that a projection must have after these events, computed without a database. */
export function replay(scores: readonly Score[]): OutputOf<typeof Total>[] {
	return [...Map.groupBy(scores, ({ player }) => player)]
		.map(([player, own]) => ({
			player,
			events: own.length,
			digest: own.reduce((digest, { points }) => (digest * 31 + points) % 1_000_003, 0),
		}))
		.sort((left, right) => (left.player < right.player ? -1 : 1));
}

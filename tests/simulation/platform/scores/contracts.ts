import { contract, stream } from 'flotilla';
import { z } from 'zod';

const Score = z.object({ player: z.string(), points: z.int() });
const Written = z.object({ token: z.string() });

/** The events of a player so far. The digest depends on their order. */
export const Total = z.object({ player: z.string(), events: z.int(), digest: z.int() });

const recording = {
	commands: { score: { input: Score.extend({ times: z.int().default(1) }), output: Written } },
	events: { scored: { data: Score, key: 'player' } },
} as const;
const totals = { input: z.object({ after: z.array(z.string()) }), output: z.array(Total) };

/** Has a projection of the log that it writes. */
export const Games = contract('games', { version: 1, ...recording, queries: { totals } });

/** Has a projection of two logs, its own and that of the games, and passes the second on as a stream. */
export const League = contract('league', {
	version: 1,
	...recording,
	queries: {
		totals,
		follow: {
			input: z.object({ token: z.string().optional(), player: z.string().optional() }),
			output: stream(z.object({ position: z.int(), token: z.string(), data: Score })),
		},
	},
});

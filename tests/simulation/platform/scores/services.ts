import { type App, app, type Environment, service } from 'flotilla';
import { type Projecting, type Projection, projection } from 'flotilla/projections';
import { Games, League, Total } from './contracts.ts';
import type { Score } from './replay.ts';

function scored({ player, points }: Score, { t, tables }: Projecting<'players'>) {
	return t.run`
		insert into ${tables.players} as known (player, events, digest) values (${player}, 1, ${points})
		on conflict (player) do update
		set events = known.events + 1, digest = (known.digest * 31 + excluded.digest) % 1000003`;
}

function handlers(
	{ tx, read }: Pick<Environment<typeof Games, Record<never, never>>, 'tx' | 'read'>,
	{ tables }: Projection<'players'>,
) {
	return {
		score: ({ player, points, times }: Score & { times: number }) =>
			tx((t) => {
				for (let more = 0; more < times; more++) t.emit.scored({ player, points: points + more });
				return { token: t.token() };
			}),
		totals: ({ after }: { after: string[] }) =>
			read(
				(t) => t.all(Total)`select player, events, digest from ${tables.players} order by player`,
				{ after },
			),
	};
}

/** The app with this version of its projections. */
export function scores(version: number): App {
	const columns = 'player text primary key, events bigint not null, digest bigint not null';
	const tables = { players: { columns, indexes: version > 1 ? ['events desc'] : [] } };
	const own = projection('totals', {
		version,
		tables,
		from: { games: Games },
		on: { games: { scored } },
	});
	const both = projection('totals', {
		version,
		tables,
		from: { games: Games, league: League },
		on: { games: { scored }, league: { scored } },
	});
	const games = service(Games, { migrations: [], projections: [own] }, (environment) => {
		const { score, totals } = handlers(environment, own);
		return { commands: { score }, queries: { totals } };
	});
	const options = { needs: { games: Games }, migrations: [], projections: [both] };
	const league = service(League, options, ({ call, tx, read }) => {
		const { score, totals } = handlers({ tx, read }, both);
		return {
			commands: { score },
			queries: {
				totals,
				follow: ({ token, player }) =>
					call.games.events({
						from: token === undefined ? 'start' : { token },
						...(player !== undefined && { key: player }),
					}),
			},
		};
	});
	return app('scores', [games, league]);
}

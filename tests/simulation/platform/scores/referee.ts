import { app, contract, service } from 'flotilla';
import { Games } from './contracts.ts';
import { scores } from './services.ts';

const failures = new Map<string, number>();
const tables =
	'create table seen (player text primary key, points bigint not null, late bigint not null)';

/** A subscriber that fails on some events six times, so that their keys are marked as failed and then released. */
const referee = service(
	contract('referee', { version: 1 }),
	{ needs: { games: Games }, migrations: [{ name: '0001-seen', sql: tables }] },
	() => ({
		on: {
			games: {
				scored: async ({ player, points }, { t, id }) => {
					const attempts = (failures.get(id) ?? 0) + 1;
					failures.set(id, attempts);
					if (points % 7 === 3 && attempts <= 6) throw new Error('the video is not there yet');
					await t.run`
						insert into seen (player, points, late) values (${player}, ${points}, 0)
						on conflict (player) do update set points = excluded.points,
							late = seen.late + abs(excluded.points - seen.points - 1)`;
				},
			},
		},
	}),
);

export default app('refereed', [...scores(1).services.slice(0, 1), referee]);

import { testOnPostgres } from './on-postgres.ts';
import { scoresTest } from './scores-test.ts';

testOnPostgres(
	'on PostgreSQL, projections of two versions equal a replay after kill -9, and no read fails during rebuilds',
	['games', 'league'],
	(database) => scoresTest([0.4], database),
);

import { testOnPostgres } from './on-postgres.ts';
import { tripsTest } from './trips-test.ts';

testOnPostgres(
	'on PostgreSQL, every saga ends when its process is killed with 100 in progress',
	['seats', 'purses', 'trips'],
	(database) => tripsTest({ trips: 100, database }),
);

import { postgres } from '@flotilla/postgres';
import { nodeHost } from 'flotilla/engine';
import { testOnPostgres } from '../../faults/crash/on-postgres.ts';
import office, { Desk } from '../../simulation/platform/bulk/app.ts';
import { operateOnJobs, operateOnSagas } from '../../simulation/platform/bulk/operate.ts';
import { Replay } from '../sagas/testing-replay.ts';

testOnPostgres(
	'an operator finds jobs and sagas, and changes them in bulk',
	['desk'],
	async (database) => {
		await using replay = new Replay();
		const fleet = await replay.start(office, 'data', {
			databases: postgres({ ...database, layout: 'schema' }),
			host: { ...nodeHost(), logs: replay.sink },
		});
		const until = async (condition: () => Promise<boolean>): Promise<void> => {
			while (!(await condition()));
		};
		await operateOnJobs({ app: fleet, desk: fleet.client(Desk), until });
		await operateOnSagas({ app: fleet, desk: fleet.client(Desk), until });
	},
);

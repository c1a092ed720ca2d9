import { postgres } from '@flotilla/postgres';
import { type BrokerClient, type BrokerMessage, nodeHost } from 'flotilla/engine';
import { testOnPostgres } from '../../faults/crash/on-postgres.ts';
import { retriesApp, Source } from '../../simulation/platform/retries/app.ts';
import { operate } from '../../simulation/platform/retries/operate.ts';
import { Replay } from '../sagas/testing-replay.ts';

testOnPostgres(
	'an operator lists, retries and discards failed work of every kind',
	['source', 'worker', 'partner'],
	async (database) => {
		const messages: BrokerMessage[] = [];
		const client: Omit<BrokerClient, 'publish'> = {
			async *follow(_, { after }) {
				yield messages.slice(Number(after ?? 0));
			},
			close: async () => {},
		};
		await using replay = new Replay();
		const fleet = await replay.start(retriesApp({ maxAttempts: 4, initialDelayMs: 1 }), 'data', {
			databases: postgres({ ...database, layout: 'schema' }),
			host: { ...nodeHost(), logs: replay.sink },
			broker: { open: () => client as BrokerClient },
		});
		await operate({
			app: fleet,
			submit: async () => {
				const body = new TextEncoder().encode('hello');
				messages.push({ cursor: `${messages.length + 1}`, topic: 'keys', headers: {}, body });
				await fleet.client(Source).submit();
			},
			until: async (condition) => {
				while (!(await condition()));
			},
		});
	},
);

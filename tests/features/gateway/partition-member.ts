// One member of a replicated fleet, with a gateway. A message from its parent cuts all its other connections, or heals them.
import { gateway } from '@flotilla/gateway';
import { app, service } from 'flotilla';
import { counter, crdts } from 'flotilla/crdt';
import { replicated } from 'flotilla/replication';
import { run } from 'flotilla/run';
import { FAULT_TTL_MS } from '../../../packages/cli/src/up/drill-contracts.ts';
import { NetworkCut } from '../../../packages/cli/src/up/network-cut.ts';
import { Count, Votes } from './testing-votes.ts';

const [dataDir = '', member = '', members = ''] = process.argv.slice(2);
process.on('disconnect', () => process.exit());

const migrations = [{ name: '0001', sql: 'create table votes (id text not null primary key)' }];
const votes = service(Votes, { migrations, uses: [crdts] }, ({ read, tx, crdt }) => {
	const cheers = crdt('cheers', counter);
	return {
		queries: {
			count: () => read((t) => t.one(Count)`select count(*) as count from votes`),
			cheers: () => ({ count: cheers.get() }),
		},
		commands: {
			vote: (_, { commandId }) =>
				tx(async (t) => void (await t.run`insert into votes values (${commandId})`)),
			cheer: () => cheers.add(1),
		},
	};
});

const cut = new NetworkCut();
const fleet = await run(app('poll', [votes]), {
	dataDir,
	logLevel: 'error',
	databases: replicated({ member, members }),
	transport: { listen: { host: '127.0.0.1', port: 0 }, token: 'the token of this test' },
});
const { url } = await gateway(fleet, { port: 0, grpc: true });

let isCut = false;
const renew = () => cut.set(isCut ? FAULT_TTL_MS : 0, Number(new URL(url).port));
setInterval(renew, FAULT_TTL_MS / 20);
process.on('message', async (message) => {
	isCut = message === 'cut';
	renew();
	process.send?.('done');
});
process.send?.(url);

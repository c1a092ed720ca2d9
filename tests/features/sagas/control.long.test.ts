import { test } from 'node:test';
import { nodeHost } from 'flotilla/engine';
import { replicated } from 'flotilla/replication';
import { freeAddresses } from '../../../packages/flotilla/src/features/consensus/testing-group.ts';
import { Replay } from './testing-replay.ts';
import { testSagaControl } from './testing-saga-control.ts';

test('sagas on three members of replicated databases', async (t) => {
	await using replay = new Replay();
	const members = await freeAddresses(['a', 'b', 'c']);
	const options = {
		host: { ...nodeHost(), logs: replay.sink },
		transport: { token: 'a secret of the tests' },
	};
	await testSagaControl(t, async (app) => {
		const starts = Object.keys(members).map((member) =>
			replay.start(app, member, { ...options, databases: replicated({ member, members }) }),
		);
		// One instance takes all calls, so that no result waits for a poll.
		return (await Promise.all(starts)).slice(0, 1);
	});
});

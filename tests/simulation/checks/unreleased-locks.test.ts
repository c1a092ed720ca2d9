import type { Calls } from '../scenarios.ts';
import { Cards } from './cards/contracts.ts';
import { inTx, run, testCases } from './cards/runs.ts';

const calls: Calls = async (world) => {
	await world
		.client(Cards)
		.change({ id: 'c-1', amount: 5 }, { timeoutMs: 1_000 })
		.catch(() => {});
	await world.sleep(8_000);
};

testCases((code) => run(calls, { change: code + inTx('') }), {
	warning: 'cards@1/change does not release a lock',
	isCertain: true,
	lines: /acquired .*await lock/,
	bugs: {
		'a lock in a constant': 'const held = await lock(id);',
		'an error before the release':
			'const held = await lock(id); if (amount) throw errors.conflict({ id }); await held.release();',
	},
	idioms: {
		'a lock with `await using`': 'await using held = await lock(id);',
		'a release that nobody awaits': 'const held = await lock(id); void held.release();',
		'a holder that outlasts its deadline':
			'await using held = await lock(id); await new Promise((done) => setTimeout(done, 6_000)); return;',
	},
});

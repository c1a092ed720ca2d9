import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSim } from './run.ts';
import { flotilla } from './testing-command.ts';

test('a run of cores is printed as a trace, or as JSON', async () => {
	const sim = (option: string) => flotilla('.', 'sim', '--cores=raft', '--seed=2', option);
	const [trace, json] = await Promise.all([sim('--trace'), sim('--json')]);
	assert.match(trace.stdout, /^ +[\d.]+ ms {2}\w +leads term \d+$/m);
	assert.deepEqual(Object.keys(JSON.parse(json.stdout)), ['seed', 'events', 'counts', 'traceHash']);
});

test('options that do not fit a run of cores are rejected', async () => {
	const typed = { save: false, svg: true };
	await assert.rejects(runSim('.', typed), /add --cores/);
	await assert.rejects(runSim('shop', { ...typed, cores: 'raft' }), /leave out shop/);
	await assert.rejects(runSim('.', { ...typed, cores: 'raft', seeds: 2 }), /leave out --seeds/);
});

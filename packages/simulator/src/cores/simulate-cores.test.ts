import assert from 'node:assert/strict';
import { test } from 'node:test';
import { paxos, pbft, raft } from '@flotilla/protocols';
import { simulateCores } from './simulate-cores.ts';

for (const protocol of [raft, paxos, pbft]) {
	test(`${protocol.name}: a seed gives the same run, recorded or not, and another seed another`, () => {
		const hashes = [1, 2, 3].map((seed) => {
			const { failure, traceHash } = simulateCores(protocol, { seed });
			assert.equal(failure, undefined);
			assert.equal(simulateCores(protocol, { seed, recordsSteps: true }).traceHash, traceHash);
			return traceHash;
		});
		assert.equal(new Set(hashes).size, 3);
	});
}

test('pbft: one liar too many splits the correct members, or deceives a client', () => {
	const failures = [4, 18].map(
		(seed) => simulateCores(pbft, { seed, hasExtraByzantineMember: true }).failure?.name,
	);
	assert.deepEqual(failures, ['correct members execute the same', 'the history is linearizable']);
});

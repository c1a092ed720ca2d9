import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bench } from '../grpc.ts';
import { measuredOf } from './metrics.ts';

test('CPU time counts work that only few rounds have', () => {
	const rounds = [100, 100, 700].map((cpuUs) => ({
		operations: 10,
		handlerRuns: 10,
		elapsedMs: 1,
		cpuUs,
		serverCpuUs: cpuUs / 2,
		samplesMs: Float64Array.of(1),
		rssBytes: 1,
	}));
	const [subject] = bench.subjects;
	assert.ok(subject);
	const { row } = measuredOf(bench, subject, 1, rounds, {});
	assert.deepEqual([row.cpuUsPerOp, row.serverCpuUsPerOp], [30, 15]);
});

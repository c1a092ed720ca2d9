import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { bench as append } from './append.ts';
import { withoutPeers } from './harness/bench.ts';
import type { Row } from './harness/metrics.ts';
import { bench as projection } from './projection.ts';
import { bench as queue } from './queue.ts';
import { bench as saga } from './saga.ts';
import { bench as subscribe } from './subscribe.ts';
import { bench as twoPhase } from './two-phase.ts';

const main = fileURLToPath(new URL('./main.ts', import.meta.url));

const skip = !process.env.FLOTILLA_FULL && 'this benchmark runs only with --full';

// `npm run soak -- benchmarks` runs the peers.
for (const bench of [saga, twoPhase, queue, append, projection, subscribe].map(withoutPeers)) {
	test(`a smoke run of ${bench.name} has a row for each subject that is there, and says who is not`, {
		skip,
	}, () => {
		const args = ['--conditions=flotilla-src', main, bench.name, '--alone', '--smoke', '--json'];
		const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
		assert.equal(status, 0, stderr);
		const rows: readonly Row[] = stdout
			.trimEnd()
			.split('\n')
			.slice(0, -1)
			.map((line) => JSON.parse(line));
		const present = bench.subjects.filter(({ missing }) => missing?.() === undefined);
		assert.equal(rows.length, present.length * bench.concurrencies.length);
		const absent = stderr.match(/^\S+: SKIPPED /gm) ?? [];
		assert.equal(absent.length, bench.subjects.length - present.length, stderr);
		for (const row of rows) assert.ok(row.cpuUsPerOp > 0 && row.value > 0, JSON.stringify(row));
	});
}

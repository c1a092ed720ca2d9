import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { bench as onPostgres } from './checkout.ts';
import { bench as onSqlite } from './checkout-sqlite.ts';
import { type Bench, withBudgetsOnly, withoutPeers, withSubjectsOf } from './harness/bench.ts';
import type { Row } from './harness/metrics.ts';
import type { Observation } from './harness/subject.ts';

const main = fileURLToPath(new URL('./main.ts', import.meta.url));
// `npm run soak -- benchmarks` runs the peers, and the forms without a budget. Without `--full`,
// counts.engine.test.ts runs the full shop on PostgreSQL, and tests/faults/crash/fleet.long.test.ts kills its processes.
for (const [whole, forms] of [
	[onPostgres, ['plain shop']],
	[onSqlite, ['plain shop', 'built']],
] as const) {
	test(`a smoke run of ${whole.name} opens forms of our shop that have a budget, and each keeps the rules`, () =>
		assertSmokeRun(whole, process.env.FLOTILLA_FULL ? ['shop'] : forms));
}

function assertSmokeRun(whole: Bench, forms: readonly string[]): void {
	const ratios = whole.ratios.filter(({ name }) => forms.some((form) => name.includes(form)));
	const bench = withoutPeers(withBudgetsOnly(withSubjectsOf(ratios, whole)));
	const present = bench.subjects.filter(({ missing }) => missing?.() === undefined);
	const args = [
		'--conditions=flotilla-src',
		main,
		whole.name,
		'--alone',
		'--brief',
		...forms.flatMap((form) => ['--ratio', form]),
		'--smoke',
		'--json',
	];
	const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
	assert.equal(status, 0, stderr);
	const skipped = stderr.match(/^checkout: SKIPPED .+ PostgreSQL\)/gm) ?? [];
	assert.equal(skipped.length, bench.subjects.length - present.length);
	const lines = stdout.trimEnd().split('\n');
	const all = lines.slice(0, -1).map((line) => JSON.parse(line));
	const rows: readonly Row[] = all.filter((line) => 'concurrency' in line);
	assert.equal(rows.length, present.length * bench.concurrencies.length);
	for (const row of rows) {
		const processes = row.processes ?? 0;
		if (/PostgreSQL/.test(row.variant)) {
			assert.ok(processes > 5 && (row.serverCpuUsPerOp ?? 0) > 0, JSON.stringify(row));
		} else assert.equal(processes, /each/.test(row.variant) ? 5 : 1, row.variant);
		assert.ok((row.linesOfCode ?? 0) > 500, JSON.stringify(row));
		assert.equal((row.coldStartMs ?? 0) > 0, whole === onSqlite, JSON.stringify(row));
		assert.ok(row.value > 0 && row.cpuUsPerOp > 0 && row.rssMiB > 0, JSON.stringify(row));
	}
	const counted: readonly Observation[] = all.filter((line) => 'statements' in line);
	assert.equal(counted.length, rows.filter(({ variant }) => /PostgreSQL/.test(variant)).length);
	const crashed: readonly Observation[] = all.filter((line) => 'kills' in line);
	assert.equal(crashed.length, present.filter(({ variant }) => /each/.test(variant)).length);
	for (const observation of crashed) {
		assert.ok(Number(observation.orders) > 0, JSON.stringify(observation));
		assert.equal(observation['pending forever'], 0);
		assert.equal(observation['pieces reserved for nothing'], 0);
		assert.equal(observation['charged, not confirmed'], 0);
		assert.equal(observation['confirmed, not charged'], 0);
	}
}

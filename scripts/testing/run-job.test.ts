import assert from 'node:assert/strict';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { runJob } from './run-job.mjs';

const IMPORT = "import { describe, test } from 'node:test';\n";
const SAMPLES = {
	slow: `test('outer', async (own) => {
		await own.test('inner', () => new Promise((resolve) => setTimeout(resolve, 100)));
	});`,
	mixed: `describe('suite', () => {
		test('good', () => {});
		test('skipped', { skip: 'no engine' }, () => {});
		test('bad', () => { throw new Error('on purpose'); });
	});`,
	good: "test('good', () => { console.error('a harmless warning'); });",
	loud: "test('bad', () => { console.error('the port is in use'); throw new Error('it ended'); });",
	empty: '',
	broken: "throw new Error('on purpose');",
	exits: "test('good', () => {}); test('leaves', () => process.exit(0)); test('never', () => {});",
};

for (const isolation of ['none', 'process'] as const) {
	const run = async (...names: (keyof typeof SAMPLES)[]) => {
		using root = mkdtempDisposableSync(join(tmpdir(), 'flotilla-run-job-'));
		for (const name of names) {
			writeFileSync(join(root.path, `${name}.test.mjs`), IMPORT + SAMPLES[name]);
		}
		const files = names.map((name) => `${name}.test.mjs`);
		const result = await runJob({ files, isolation, timeoutMs: 20_000 }, { root: root.path });
		const failures = result.failures.map(({ headline, details }) =>
			[headline, ...details].join('\n'),
		);
		return { ...result, failures, failed: failures.length };
	};

	test(`${isolation}: tests are counted, suites and files are not`, async () => {
		const { passed, failed, reasons, failures } = await run('mixed', 'good');
		assert.deepEqual({ passed, failed, reasons }, { passed: 2, failed: 1, reasons: ['no engine'] });
		assert.match(String(failures), /^mixed\.test\.mjs: bad\nError: on purpose\n.* at /);
	});

	test(`${isolation}: a failure has the last output of its file`, async () => {
		const { failures } = await run('loud');
		assert.match(String(failures), /it ended\n.*\| the port is in use/s);
	});

	test(`${isolation}: the time of each file is reported`, async () => {
		const { durations } = await run('good', 'slow');
		const [[, good], [, slow]] = durations as [[string, number], [string, number]];
		assert.equal(durations.length, 2);
		assert.ok(slow >= 99 && slow > good, `${good} ms and ${slow} ms`);
	});

	test(`${isolation}: a file without tests is a failure`, async () => {
		const { passed, failed, failures } = await run('good', 'empty');
		assert.deepEqual({ passed, failed }, { passed: 1, failed: 1 });
		assert.match(String(failures), /empty\.test\.mjs: no test ran/);
	});

	test(`${isolation}: a file that cannot be loaded is a failure`, async () => {
		const { failed, failures } = await run('broken');
		assert.equal(failed, 1);
		assert.match(String(failures), /on purpose/);
	});

	test(`${isolation}: a test that leaves by process.exit(0) is a failure`, async () => {
		const { failed, failures } = await run('exits');
		assert.equal(failed, 1);
		assert.match(String(failures), /process\.exit\(\)/);
	});
}

test('a file that leaves a timer running is stopped and fails, even if it keeps printing', async () => {
	using root = mkdtempDisposableSync(join(tmpdir(), 'flotilla-run-job-'));
	const source = "test('leaks', () => void setInterval(() => console.log('tick'), 50));";
	writeFileSync(join(root.path, 'leaks.test.mjs'), IMPORT + source);
	const job = { files: ['leaks.test.mjs'], isolation: 'none', timeoutMs: 1_000 };
	const { failures } = await runJob(job, { root: root.path, graceMs: 0 });
	assert.match(failures.at(-1)?.headline ?? '', /^leaks\.test\.mjs: the run did not finish/);
});

test('a file whose tests time out one after another is stopped at the limit of a job', async () => {
	using root = mkdtempDisposableSync(join(tmpdir(), 'flotilla-run-job-'));
	const source = `setInterval(() => {}, 50);
		for (let n = 0; n < 1_000; n++) test('hangs', { timeout: 100 }, () => new Promise(() => {}));`;
	writeFileSync(join(root.path, 'hangs.test.mjs'), IMPORT + source);
	const job = { files: ['hangs.test.mjs'], isolation: 'process', timeoutMs: 20_000 };
	const { failures, wallMs } = await runJob(job, { root: root.path, limitMs: 1_000 });
	assert.ok(failures.length > 0 && wallMs < 20_000, `${failures.length} in ${wallMs} ms`);
});

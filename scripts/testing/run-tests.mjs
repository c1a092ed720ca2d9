import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ALONE, planJobs } from './plan.mjs';
import { fixedJobs, runQueue } from './queue.mjs';
import { runJob } from './run-job.mjs';
import { progressOf, summaryOf } from './summary.mjs';

/** Seconds of the slow files, by path. They only order the jobs, so stale entries do no harm. */
const DURATIONS = 'scripts/testing/durations.json';
const RECORDED_FROM_S = 20;
/** How often a job that is still running is named, so that the log of a run that was cut off shows it. */
const REMINDER_MS = 300_000;

/** Runs test files, and prints the progress and a summary. Resolves with whether all tests passed. */
export async function runTests({ files, leftOut }, { root, flags, jobs, record, verbose }) {
	if (files.some(needsPeers) && !installPeers(root)) return false;
	const recorded = join(root, DURATIONS);
	const seconds = existsSync(recorded) ? JSON.parse(readFileSync(recorded, 'utf8')) : {};
	const queue = planJobs(files, seconds);
	const results = [];
	const startedMs = performance.now();
	console.log(`${files.length} test files in ${queue.length} jobs`);
	const run = async (job) => {
		using _reminder = setInterval(() => console.log(`Still running: ${job.name}`), REMINDER_MS);
		const result = { ...job, ...(await runJob(job, { root, flags })) };
		results.push(result);
		console.log(progressOf(result, { done: results.length, total: queue.length, verbose }));
	};
	const { alone = [], others = [] } = Object.groupBy(queue, ({ name }) =>
		ALONE.includes(name) ? 'alone' : 'others',
	);
	await runQueue(alone, run, { jobs: 1 });
	await runQueue(others, run, { jobs: jobs ?? fixedJobs() });
	console.log(summaryOf(results, { leftOut, wallMs: performance.now() - startedMs }));
	if (record) writeFileSync(recorded, durationsOf(root, seconds, results));
	return (
		results.some(({ passed }) => passed > 0) &&
		results.every(({ failures }) => failures.length === 0)
	);
}

/** The quick tests of the benchmarks start neither NestJS nor Moleculer. */
const needsPeers = (path) => /^benchmarks\/.*\.long\.test\.ts$/.test(path);

function installPeers(root) {
	const args = [join(root, 'scripts/setup.mjs'), '--benchmarks'];
	return spawnSync(process.execPath, args, { stdio: 'inherit' }).status === 0;
}

function durationsOf(root, previous, results) {
	const measured = results.map(({ name, wallMs }) => [name, Math.round(wallMs / 1000)]);
	const slow = Object.entries({ ...previous, ...Object.fromEntries(measured) })
		.filter(([path, seconds]) => seconds >= RECORDED_FROM_S && existsSync(join(root, path)))
		.sort(([one], [two]) => one.localeCompare(two));
	return `${JSON.stringify(Object.fromEntries(slow), null, '\t')}\n`;
}

import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const POLL_MS = 500;
const KILL_MS = 5_000;
/** With fewer files a second process costs more time than it saves. */
const FEWEST_FILES_TO_SHARE = 20;

const reporter = fileURLToPath(new URL('reporter.mjs', import.meta.url));
const fixedSeeds = new URL('fixed-seeds.mjs', import.meta.url).href;

/**
 * Runs test files and counts their tests; `reasons` says how often a test was skipped for what, and
 * `durations` how many milliseconds the tests of each file took. With `isolation: 'none'` files share
 * a process, of which there is one for each core. Otherwise `concurrency` files run at once, or one for each core.
 */
export async function runGroup({ files, isolation, ...options }) {
	const shared = isolation === 'none' && files.length >= FEWEST_FILES_TO_SHARE;
	const processes = shared ? availableParallelism() : 1;
	// Neighbours take about as long as each other, so dealing them out balances the processes.
	const shares = Array.from({ length: processes }, (_, share) =>
		files.filter((_, index) => index % processes === share),
	);
	const results = await Promise.all(
		shares.map((share) => runShare({ files: share, isolation, ...options })),
	);
	const sum = (key) => results.reduce((total, result) => total + result[key], 0);
	return {
		passed: sum('passed'),
		failed: sum('failed'),
		skipped: sum('skipped'),
		failures: results.flatMap(({ failures }) => failures),
		reasons: results.flatMap(({ reasons }) => reasons),
		durations: results.flatMap(({ durations }) => [...durations]),
	};
}

async function runShare({ files, isolation, timeoutMs, root, ...options }) {
	const { flags = [], show = 'dot', concurrency = availableParallelism() } = options;
	const args = ['--import', fixedSeeds, '--test'];
	args.push(`--test-isolation=${isolation}`, `--test-timeout=${timeoutMs}`);
	if (isolation === 'process') args.push(`--test-concurrency=${concurrency}`);
	const folder = mkdtempSync(join(tmpdir(), 'flotilla-test-'));
	const events = join(folder, 'events.jsonl');
	args.push(`--test-reporter=${show}`, '--test-reporter-destination=stdout');
	args.push(`--test-reporter=${reporter}`, `--test-reporter-destination=${events}`);
	writeFileSync(events, '');
	try {
		const exit = await watch([...args, ...flags, ...files], events, timeoutMs + 15_000, root);
		// A run that was ended may have written half a line.
		const lines = readFileSync(events, 'utf8').split('\n').slice(0, -1);
		const isPartial = flags.some((flag) => flag.startsWith('--test-name-pattern'));
		return tally(
			lines.map((line) => JSON.parse(line)),
			isPartial ? [] : files,
			isolation,
			exit,
		);
	} finally {
		rmSync(folder, { recursive: true, force: true });
	}
}

/** Counts a file without tests, or one that did not end, as a failure, so that no test goes missing. */
function tally(messages, files, isolation, exit) {
	const counts = { passed: 0, failed: 0, skipped: 0 };
	const reasons = [];
	const durations = new Map();
	const open = new Map();
	const complete = new Set();
	let isComplete = false;
	const failures = [];
	for (const { event, file, name, reason, error, durationMs } of messages) {
		if (durationMs !== undefined) durations.set(file, (durations.get(file) ?? 0) + durationMs);
		if (event in counts) counts[event]++;
		if (event === 'failed') {
			const printed = messages.find((one) => one.event === 'printed' && one.file === file);
			failures.push([name, file, error, ...(printed?.lines ?? [])].join('\n    '));
		}
		if (event === 'skipped') reasons.push(reason);
		if (event === 'started') open.set(`${file}: ${name}`, true);
		if (event === 'ended') open.delete(`${file}: ${name}`);
		if (event === 'complete' && file === undefined) isComplete = true;
		const isEnd = event === 'failed' || event === 'complete';
		if (isEnd || (isolation === 'none' && event in counts)) complete.add(file);
	}
	if (!isComplete) {
		const names = [...open.keys()].map((name) => `\n    ${name}`).join('');
		const guess = names
			? `; still open:${names}`
			: ': a timer or socket left open, or process.exit()?';
		failures.push(`the run did not come to its end${guess}`);
	} else {
		const missing = files.filter((file) => !complete.has(file));
		failures.push(...missing.map((file) => `${file}: no test ran, or it left by process.exit()`));
	}
	if (exit !== 0 && failures.length === 0) {
		failures.push(`node --test ended with ${exit} although no test failed`);
	}
	return { ...counts, failed: failures.length, failures, reasons, durations };
}

/** Resolves with the exit code. Ends a run that writes no event for `idleLimitMs`. */
function watch(args, events, idleLimitMs, root) {
	const child = spawn(process.execPath, args, {
		cwd: root,
		stdio: ['ignore', 'inherit', 'inherit'],
		// Without this, a run inside of a test would report to that test.
		env: { ...process.env, NODE_TEST_CONTEXT: undefined },
	});
	const poll = setInterval(() => {
		if (Date.now() - statSync(events).mtimeMs < idleLimitMs) return;
		clearInterval(poll);
		console.error(`\nno test started or ended for ${idleLimitMs} ms: ending the run`);
		child.kill('SIGTERM');
		setTimeout(() => child.kill('SIGKILL'), KILL_MS).unref();
	}, POLL_MS);
	return new Promise((resolve, reject) => {
		child.once('error', reject);
		child.once('close', (code, signal) => {
			clearInterval(poll);
			resolve(code ?? signal);
		});
	});
}

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
	closeSync,
	fstatSync,
	mkdtempDisposableSync,
	openSync,
	readFileSync,
	readSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { postgresFor } from './postgres-split.mjs';
import { EVENT } from './reporter.mjs';

const POLL_MS = 500;
/**
 * How long after the timeout of a test a silent job is killed. In a shared process the reporter
 * cannot write while synchronous tests run, and those of many files may follow each other.
 */
const GRACE_MS = { process: 15_000, none: 180_000 };
/** The longest that a job may take. Without it, a file whose tests all hang takes the sum of their timeouts. */
const LIMIT_MS = 1_200_000;
const KILL_MS = 5_000;
const LINES_SHOWN = 30;

const ENDED = `${EVENT}{"event":"ended"`;

const reporter = new URL('reporter.mjs', import.meta.url).href;
const fixedSeeds = new URL('fixed-seeds.mjs', import.meta.url).href;
const reservedPorts = new URL('reserved-ports.mjs', import.meta.url).href;

/** A function for each running job that stops it. */
const stops = new Set();
process.once('exit', () => {
	for (const stop of stops) stop();
});

/**
 * Runs the files of a job and counts their tests. Prints nothing: the output of a file is part of
 * its failures. With `isolation: 'none'` the files share a process.
 *
 * In the result, `reasons` has the reason for each skipped test, `durations` the milliseconds of
 * each file, and `transcript` a line for each test, with the output in between.
 */
export async function runJob({ files, isolation, timeoutMs }, options) {
	const { root, flags = [], graceMs = GRACE_MS[isolation], limitMs = LIMIT_MS } = options;
	const paths = files.map((file) => join(root, file));
	const preloads = ['--import', fixedSeeds, '--import', reservedPorts];
	const args = [...preloads, '--test', `--test-reporter=${reporter}`];
	args.push(`--test-isolation=${isolation}`, `--test-timeout=${timeoutMs}`, ...flags, ...paths);
	const startedMs = performance.now();
	const { exit, output } = await runNode(args, root, {
		idleLimitMs: timeoutMs + graceMs,
		limitMs,
		variables: postgresFor(files, process.env),
	});
	const wallMs = performance.now() - startedMs;
	const events = eventsOf(output, paths);
	const isPartial = flags.some((flag) => /^--test-(?:name|skip)-pattern/.test(flag));
	const failures = failuresOf(events, { paths, isPartial, isolation, exit });
	const named = (name) => events.filter(({ event }) => event === name);
	const timeOf = (path) =>
		named('ended').reduce((ms, one) => ms + (one.file === path ? (one.durationMs ?? 0) : 0), 0);
	return {
		passed: named('passed').length,
		failures: describe(failures, events, root),
		reasons: named('skipped').map(({ reason }) => reason),
		durations: files.map((file, at) => [file, files.length === 1 ? wallMs : timeOf(paths[at])]),
		transcript: events.flatMap(transcribe),
		wallMs,
		cpuMs: named('complete').at(-1)?.cpuMs,
	};
}

/** Parses the reporter's lines. Any other line becomes output of the file that was running. */
function eventsOf(output, paths) {
	let running = paths[0];
	// A process that was killed may have written half a line.
	const lines = output.split('\n').slice(0, -1).filter(Boolean);
	return lines.map((line) => {
		const event = line.startsWith(EVENT)
			? JSON.parse(line.slice(1))
			: { event: 'printed', text: line };
		// The file of a test is where `test()` was called, which may be a helper.
		if (event.event === 'started' && paths.includes(event.file)) running = event.file;
		return { ...event, running: paths.includes(event.file) ? event.file : running };
	});
}

/** Counts a file without tests, or one that did not end, as a failure, so that no test goes missing. */
function failuresOf(events, { paths, isPartial, isolation, exit }) {
	const failures = events.filter(({ event }) => event === 'failed');
	const running = events.at(-1)?.running ?? paths[0];
	if (!events.some(({ event, file }) => event === 'complete' && file === undefined)) {
		const open = new Set();
		for (const { event, name } of events) {
			if (event === 'started') open.add(name);
			if (event === 'ended') open.delete(name);
		}
		const error = [
			'Was a timer or socket left open, or process.exit() called?',
			...[...open].map((name) => `Still running: ${name}`),
		].join('\n');
		return [...failures, { name: `the run did not finish (${exit})`, running, error }];
	}
	const proofs = isolation === 'none' ? ['failed', 'passed', 'skipped'] : ['failed', 'complete'];
	for (const path of isPartial ? [] : paths) {
		if (events.some(({ event, file }) => file === path && proofs.includes(event))) continue;
		failures.push({ name: 'no test ran, or the file called process.exit()', running: path });
	}
	if (exit === 0 || failures.length > 0) return failures;
	return [{ name: `node --test ended with ${exit} although no test failed`, running }];
}

/**
 * Formats failures. The last one of each file gets that file's last output, which often has the cause.
 *
 * @returns {{ headline: string, details: string[] }[]}
 */
function describe(failures, events, root) {
	const outputOf = (file) =>
		events
			.filter(({ event, running }) => event === 'printed' && running === file)
			.flatMap(({ text }) => text.trimEnd().split('\n'))
			.slice(-LINES_SHOWN)
			.map((line) => `| ${line.slice(0, 500)}`);
	return failures.map(({ name, running, error = '' }, index) => {
		const isLast = failures.findLastIndex((one) => one.running === running) === index;
		return {
			headline: `${relative(root, running)}: ${name}`,
			details: [...error.split('\n').filter(Boolean), ...(isLast ? outputOf(running) : [])],
		};
	});
}

function transcribe({ event, name, ms, reason, text }) {
	if (event === 'printed') return [`| ${text.trimEnd()}`];
	if (event === 'skipped') return [`- ${name} (skipped: ${reason})`];
	if (event !== 'passed' && event !== 'failed') return [];
	return [`${event === 'passed' ? '✔' : '✖'} ${name} (${Math.round(ms)} ms)`];
}

/** Resolves with the exit code and all output. Kills the process after `limitMs`, or if no test ends for `idleLimitMs`. */
async function runNode(args, root, { idleLimitMs, limitMs, variables }) {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'flotilla-test-'));
	// A file, because a process that a test leaves behind would keep a pipe open.
	const path = join(directory.path, 'output');
	const log = openSync(path, 'a+');
	const child = spawn(process.execPath, args, {
		cwd: root,
		stdio: ['ignore', log, log],
		// Without this, a run inside of a test would report to that test.
		env: { ...process.env, ...variables, NODE_TEST_CONTEXT: undefined },
	});
	const stop = () => {
		child.kill('SIGTERM');
		directory.remove();
	};
	stops.add(stop);
	const progress = { position: 0, atMs: performance.now() };
	const deadlineMs = progress.atMs + limitMs;
	const poll = setInterval(() => {
		const added = Buffer.alloc(fstatSync(log).size - progress.position);
		progress.position += readSync(log, added, 0, added.length, progress.position);
		if (added.includes(ENDED)) progress.atMs = performance.now();
		const overdueMs = performance.now() - Math.min(progress.atMs + idleLimitMs, deadlineMs);
		if (overdueMs > 0) child.kill(overdueMs > KILL_MS ? 'SIGKILL' : 'SIGTERM');
	}, POLL_MS);
	try {
		const [code, signal] = await once(child, 'close');
		return { exit: code ?? signal, output: readFileSync(path, 'utf8') };
	} finally {
		stops.delete(stop);
		clearInterval(poll);
		closeSync(log);
	}
}

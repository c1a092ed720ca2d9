// A reporter of node:test that writes a JSON line for each event that counting needs. The sums of the
// runner count a file without tests, and one that calls process.exit(), as a passed test.
import { readFileSync, writeSync } from 'node:fs';
import { resolve } from 'node:path';
import { inspect } from 'node:util';

/** Starts the line of an event. All other lines on stdout come from the tests. */
export const EVENT = '\u001e';

function isFile({ nesting, name, file }) {
	return nesting === 0 && file !== undefined && resolve(name) === file;
}

/** Returns whether an event counts as a test. Suites and files only hold tests. */
function isCounted({ type, data }) {
	const { details } = data;
	if (details?.type !== 'suite' && !isFile(data)) return true;
	// Its own failure, such as one in a hook, counts; the failures of its tests are counted already.
	return type === 'test:fail' && details?.error?.failureType !== 'subtestsFailed';
}

/** Returns the reason for `{ skip }` and `{ todo }`; undefined for a test that ran. */
function skippedBecause({ skip, todo }) {
	const mark = [skip, todo].find((one) => one !== undefined && one !== false);
	return typeof mark === 'string' && mark !== '' ? mark : mark && 'no reason given';
}

/** Formats an error, which the runner may have wrapped in another one. */
function errorOf(wrapper) {
	if (wrapper === undefined) return undefined;
	const error = wrapper.cause ?? wrapper;
	// The message of an assertion has its values already.
	const text = error.code === 'ERR_ASSERTION' ? String(error.stack) : inspect(error);
	return text.replaceAll(/\n +at .*\bnode:.*:\d+\)?/g, '');
}

function messageOf(event) {
	const { file, name, nesting, details } = event.data;
	switch (event.type) {
		case 'test:dequeue':
			return { event: 'started', file, name };
		case 'test:complete':
			// The duration of an inner test is part of the outer one's.
			if (nesting > 0 || isFile(event.data)) return { event: 'ended', file, name };
			return { event: 'ended', file, name, durationMs: details.duration_ms };
		case 'test:pass':
		case 'test:fail': {
			if (!isCounted(event)) return undefined;
			const reason = skippedBecause(event.data);
			const outcome = event.type === 'test:pass' ? 'passed' : 'failed';
			if (reason) return { event: 'skipped', reason, file, name };
			return {
				event: outcome,
				file,
				name,
				ms: details?.duration_ms,
				error: errorOf(details?.error),
			};
		}
		case 'test:summary':
			return { event: 'complete', file, cpuMs: cpuMs() };
		case 'test:stdout':
		case 'test:stderr':
			return { event: 'printed', text: event.data.message };
	}
}

/** The CPU time of this process and of all descendants that have ended. Linux only. */
function cpuMs() {
	if (process.platform !== 'linux') return undefined;
	// utime, stime, cutime and cstime, in ticks of 10 ms: see proc_pid_stat(5).
	const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1).split(' ');
	return fields.slice(11, 15).reduce((sum, ticks) => sum + 10 * Number(ticks), 0);
}

// Writes to the descriptor, because tests replace `process.stdout.write`.
const write = (message) => writeSync(1, `\n${EVENT}${JSON.stringify(message)}\n`);

export default async function* report(source) {
	for await (const event of source) {
		const message = messageOf(event);
		if (message) write(message);
	}
	yield '';
}

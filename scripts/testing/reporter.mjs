// A reporter of node:test that writes a JSON line for each event that counting needs. The sums of the
// runner count a file without tests, and one that calls process.exit(), as a passed test.
import { resolve } from 'node:path';

const LINES_KEPT = 30;

function isFile({ nesting, name, file }) {
	return nesting === 0 && file !== undefined && resolve(name) === file;
}

/** Tells whether an event counts as a test. Suites and files only hold tests. */
function isCounted({ type, data }) {
	const { details } = data;
	if (details?.type !== 'suite' && !isFile(data)) return true;
	// A failure of its own, such as one in a hook, counts; the failures of its tests are counted already.
	return type === 'test:fail' && details?.error?.failureType !== 'subtestsFailed';
}

/** Returns the reason for `{ skip }` and `{ todo }`; undefined for a test that ran. */
function skippedBecause({ skip, todo }) {
	const mark = [skip, todo].find((one) => one !== undefined && one !== false);
	return typeof mark === 'string' && mark !== '' ? mark : mark && 'no reason given';
}

/** The first lines of an error, which the runner may have wrapped into one of its own. */
function errorOf(error) {
	const { message } = error?.cause ?? error ?? {};
	return message?.split('\n').slice(0, 4).join('\n    ');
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
			if (reason) return { event: 'skipped', reason, file };
			return { event: outcome, file, name, error: errorOf(details?.error) };
		}
		case 'test:summary':
			return { event: 'complete', file };
	}
}

/** Keeps the last error output of a file and its children. The dots hide it, but it often has the cause. */
function keepLine(printed, { file = '', message }) {
	const before = printed.get(resolve(file))?.slice(1 - LINES_KEPT) ?? [];
	printed.set(resolve(file), [...before, `| ${message.trimEnd().slice(0, 300)}`]);
}

export default async function* report(source) {
	const printed = new Map();
	for await (const event of source) {
		if (event.type === 'test:stderr') keepLine(printed, event.data);
		const message = messageOf(event);
		if (message) yield `${JSON.stringify(message)}\n`;
	}
	// Only now, because a run counts as alive while it writes events.
	for (const [file, lines] of printed) {
		yield `${JSON.stringify({ event: 'printed', file, lines })}\n`;
	}
}

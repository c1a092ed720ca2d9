import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import type { Counted, Counts, RequestName } from './count-calls.ts';

/** About 5 % above the counts. `allCalls` has 15 %, because it changes with the releases of Node.js and Zod. */
const budgets: Readonly<Record<RequestName, Counts & { readonly title: string }>> = {
	get: { title: 'a GET of one row', ownCalls: 370, allCalls: 1_320, promises: 41, messages: 0 },
	command: {
		title: 'a command with an event and a subscriber',
		ownCalls: 1_210,
		allCalls: 1_850,
		promises: 122,
		messages: 0,
	},
	remoteCall: {
		title: 'a remote query',
		ownCalls: 575,
		allCalls: 1_340,
		promises: 30,
		messages: 2,
	},
	awaitedOutcome: {
		title: 'a POST that awaits the outcome of a remote command',
		ownCalls: 2_590,
		allCalls: 5_900,
		promises: 267,
		messages: 4,
	},
};

const printed = execFileSync(
	process.execPath,
	['--conditions=flotilla-src', `${import.meta.dirname}/count-calls.ts`],
	{ encoding: 'utf8' },
);
const counted: Readonly<Record<string, Counted>> = JSON.parse(printed);

for (const [name, { title, ...budget }] of Object.entries(budgets)) {
	test(`${title} stays within its function calls, promises and messages`, (t) => {
		const counts = counted[name] as Counts;
		t.diagnostic(JSON.stringify(counts));
		assert.equal(counts.messages, budget.messages);
		for (const kind of ['ownCalls', 'allCalls', 'promises'] as const) {
			assert.ok(counts[kind] <= budget[kind], `${kind}: ${counts[kind]} exceeds ${budget[kind]}`);
			assert.ok(
				counts[kind] > budget[kind] / 2,
				`${kind}: ${counts[kind]} is far below its budget`,
			);
		}
	});
}

test('a query runs no code of the features of its service', () => {
	assert.deepEqual(counted.get?.features, {});
	assert.deepEqual(counted.remoteCall?.features, {});
});

test('a transaction pays only for the members of the features that it could have used', () => {
	// The command and its subscriber have a transaction each.
	const { events: _used, ...unused } = counted.command?.features ?? {};
	assert.deepEqual(unused, { jobs: 12, sagas: 10, 'event-streaming': 2 });
});

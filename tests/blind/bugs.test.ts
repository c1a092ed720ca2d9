import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bugs } from './bugs.ts';
import { heldOutBugs } from './held-out-bugs.ts';
import { sourcesOf } from './hunt.ts';
import { laterBugs } from './later-bugs.ts';

test('every model-written bug fits its app', async () => {
	for (const bug of [...bugs, ...laterBugs, ...heldOutBugs])
		await sourcesOf({ app: bug.app, bug, isRenamed: false });
});

test('a renamed app has lost the names of its tables, columns, states and operations', async () => {
	const sources = await sourcesOf({ app: 'clinic', isRenamed: true });
	const code = [...sources.values()].join().replaceAll(/\/\/.*|\/\*.*|^import .*/gm, '');
	assert.doesNotMatch(code, /\b(?:referrals|sessions_left|sessionsLeft|cancelled|withdraw)\b/);
});

import { test } from 'node:test';
import { bugs } from './bugs.ts';
import { heldOutBugs } from './held-out-bugs.ts';
import { planted } from './hunt.ts';
import { laterBugs } from './later-bugs.ts';

test('every model-written bug fits its app', () => {
	for (const bug of [...bugs, ...laterBugs, ...heldOutBugs]) planted(bug);
});

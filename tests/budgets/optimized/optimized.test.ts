import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

// A function that warms up loses its code a few times. In a loop it loses it hundreds of times, and no count of calls shows that.
test('V8 keeps the optimized code of every busy function', () => {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'flotilla-optimized-'));
	const script = `${import.meta.dirname}/busy-process.ts`;
	const trace = execFileSync(
		process.execPath,
		['--trace-deopt', '--conditions=flotilla-src', script, directory.path],
		{ encoding: 'utf8', maxBuffer: Infinity },
	);
	const losses = [...trace.matchAll(/deoptimizing \w+ <JSFunction (.*?\(sfi = \w+\))>/g)];
	assert.ok(losses.length > 0, 'the trace has another format');
	const looping = [...Map.groupBy(losses, ([, name]) => name)]
		.filter(([, all]) => all.length > 50)
		.map(([name, all]) => `${name}: ${all.length} times`);
	assert.deepEqual(looping, []);
});

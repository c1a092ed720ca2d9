// `simulation/platform/poison/poison.test.ts` covers every kind of work. This shows that the records outlive a real SIGKILL.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const wanted = [/handled job healthy/, /will not be retried.*the job \S+ crashed 2 times in a row/];

/** Runs the app until it is killed, or stops it when all runs together have printed what is wanted. */
async function runApp(earlier: string, ...args: readonly string[]) {
	const main = fileURLToPath(new URL('./poison-process.ts', import.meta.url));
	const child = spawn(process.execPath, ['--conditions=flotilla-src', main, ...args]);
	let output = earlier;
	const take = (chunk: Buffer): void => {
		output += chunk;
		if (!child.killed && wanted.every((text) => text.test(output))) child.kill();
	};
	for (const stream of [child.stdout, child.stderr]) stream.on('data', take);
	const [code, signal] = await once(child, 'close');
	return { ending: signal ?? code, output };
}

test('a job that kills its process fails after the configured crashes, and holds up no other', async () => {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'flotilla-poison-'));
	let last = await runApp('', directory.path, 'submit');
	for (let kills = 1; last.ending === 'SIGKILL'; kills++) {
		// The first attempt of new work is not recorded.
		assert.ok(kills <= 3, last.output);
		last = await runApp(last.output, directory.path);
	}
	assert.equal(last.ending, 0, last.output);
});

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

/** Runs the app until it ends by itself, or stops it when it has printed all of `wanted`. */
async function runApp(args: readonly string[], wanted: readonly string[] = [], ENDING = '') {
	const program = fileURLToPath(new URL('./poison-process.ts', import.meta.url));
	const child = spawn(process.execPath, ['--conditions=flotilla-src', program, ...args], {
		env: { ...process.env, ENDING },
	});
	let output = '';
	const take = (chunk: Buffer): void => {
		output += chunk;
		if (wanted.length > 0 && !child.killed && wanted.every((text) => output.includes(text)))
			child.kill();
	};
	for (const stream of [child.stdout, child.stderr]) stream.on('data', take);
	const [code] = await once(child, 'close');
	return { code, output };
}

for (const kind of ['job', 'event']) {
	test(`a poisoned ${kind} ends its process twice, and then holds up no other work`, async () => {
		using folder = mkdtempDisposableSync(join(tmpdir(), 'flotilla-poison-'));
		const crash = async (...send: readonly string[]): Promise<void> => {
			const { code, output } = await runApp([folder.path, ...send]);
			assert.equal(code, 1);
			assert.match(output, new RegExp(`^The process ended in the handler of the ${kind} `, 'm'));
		};
		await crash(kind);
		await crash();
		const wanted = ['has ended this process twice', 'a healthy job ran', 'a healthy event came'];
		const { code, output } = await runApp([folder.path, 'healthy'], wanted);
		assert.equal(code, 0, output);
		// The work is not lost: after a restart its handler runs again.
		await crash();
	});
}

test('work that kills its process pauses, holds up no other work, and is not lost', async () => {
	const survive = async (kind: string): Promise<void> => {
		using folder = mkdtempDisposableSync(join(tmpdir(), 'flotilla-poison-'));
		for (const send of [[kind], [], []])
			assert.equal((await runApp([folder.path, ...send], [], 'kill')).code, null);
		const wanted = ['a healthy job ran', 'a healthy event came', 'the suspect ran'];
		const { code, output } = await runApp([folder.path, 'healthy'], wanted, 'none');
		assert.equal(code, 0, output);
		assert.match(output, new RegExp(`ended 2 times during the ${kind} .* pauses for 2 s`));
	};
	await Promise.all(['job', 'event'].map(survive));
});

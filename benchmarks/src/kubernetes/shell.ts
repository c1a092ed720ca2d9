import assert from 'node:assert/strict';
import { closeSync, openSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { spawnIn } from '../load/spawn-with-us.ts';
import { execute } from '../scaling/commands.ts';

/** The directory of an experiment, and the owner of its servers. */
export interface Site {
	readonly opened: AsyncDisposableStack;
	readonly directory: string;
}

/** Runs a script that must succeed. @returns Its standard output. */
export async function sh(script: string): Promise<string> {
	const { code, stdout, stderr } = await execute(['sh', '-ec', script]);
	assert.equal(code, 0, `$ ${script}\n${stdout}${stderr}`);
	return stdout.trim();
}

/** Starts a server in the directory, which gets its log. */
export function startServer({ opened, directory }: Site, line: string): void {
	const command = line.split(/\s+/);
	const log = openSync(`${directory}/${command[0]}.log`, 'a');
	spawnIn(opened, command, { cwd: directory, stdio: ['ignore', log, log] });
	closeSync(log);
}

/** Retries a check until it passes, and throws its last error after the timeout. */
export async function eventually<T>(check: () => Promise<T>, timeoutMs = 180_000): Promise<T> {
	const endMs = performance.now() + timeoutMs;
	for (;;) {
		try {
			return await check();
		} catch (error) {
			if (performance.now() > endMs) throw error;
			await setTimeout(3_000);
		}
	}
}

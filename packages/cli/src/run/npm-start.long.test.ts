import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { inDirectory } from '../sim/testing-command.ts';
import { GREETER } from './testing-greeter.ts';
import { gone } from './testing-running-command.ts';

const launcher = fileURLToPath(new URL('../../../flotilla/bin/flotilla.js', import.meta.url));
const skip = process.platform === 'win32' ? 'POSIX only' : false;

/** Makes a test fail without leaving a process behind. */
const LATE_MS = 20_000;

// Does not test SIGINT for npm alone: its shell ignores that signal, so all three processes
// continue.
for (const [signal, receiver] of [
	['SIGTERM', 'npm'],
	['SIGTERM', 'its process group'],
	['SIGINT', 'its process group'],
] as const) {
	test(`${signal} to ${receiver} stops the app of npm start in peace`, { skip }, async () => {
		const scripts = { start: `node ${launcher} run --port 0 --data data` };
		const files = { 'app.ts': GREETER, 'package.json': JSON.stringify({ scripts }) };
		await inDirectory(files, async (directory) => {
			const npm = spawn('npm', ['start'], { cwd: directory, detached: true });
			const ended = once(npm, 'close');
			const running = join(directory, 'data/running.json');
			let output = '';
			const reported = Promise.withResolvers<void>();
			npm.stderr.resume();
			npm.stdout.setEncoding('utf8').on('data', (text: string) => {
				output += text;
				if (output.includes('OpenAPI')) reported.resolve();
			});
			await reported.promise;
			const { processId } = JSON.parse(readFileSync(running, 'utf8'));
			const npmId = npm.pid as number;
			const late = setTimeout(() => process.kill(processId, 'SIGKILL'), LATE_MS);
			process.kill(receiver === 'npm' ? npmId : -npmId, signal);
			await gone(processId);
			clearTimeout(late);
			await ended;
			assert.ok(!existsSync(running), 'it has closed everything by itself');
		});
	});
}

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface, type Interface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { spawnWithUs } from '../load/spawn-with-us.ts';

export const pathOf = (relative: string): string =>
	fileURLToPath(new URL(relative, import.meta.url));

/** The words that start the command. */
export const FLOTILLA: readonly string[] = [
	process.execPath,
	'--conditions=flotilla-src',
	pathOf('../../../packages/flotilla/bin/flotilla.js'),
];

/** Runs a process to completion. */
export async function execute(command: readonly string[], variables: object = {}) {
	const child = spawnWithUs(command, {
		env: { ...process.env, ...variables },
		stdio: ['ignore', 'pipe', 'pipe'],
	});
	assert.ok(child.stdout && child.stderr);
	const [stdout, stderr, [code]] = await Promise.all([
		text(child.stdout),
		text(child.stderr),
		once(child, 'exit'),
	]);
	return { stdout, stderr, code };
}

/** Runs a command of Flotilla, and returns the first object that it prints. */
export async function flotilla<Result>(
	args: readonly string[],
	variables?: object,
): Promise<Result> {
	const { stdout, stderr } = await execute([...FLOTILLA, ...args, '--json'], variables);
	assert.notEqual(stdout, '', stderr);
	return JSON.parse(stdout.slice(0, stdout.indexOf('\n')));
}

interface Serving extends AsyncDisposable {
	readonly url: string;
	readonly data: string;
	readonly processId: number;
	readonly log: Interface;
}

/** Starts `flotilla run` or `flotilla up` on a free port, with an empty data directory. */
export async function serve(...args: readonly string[]): Promise<Serving> {
	const directory = await mkdtempDisposable(join(tmpdir(), 'flotilla-scaling-'));
	const child = spawnWithUs(
		[
			...FLOTILLA,
			...args,
			'--port',
			'0',
			'--data',
			directory.path,
			'--log-level',
			'warn',
			'--json',
		],
		{},
	);
	assert.ok(child.stdout && child.stderr && child.pid);
	const ended = once(child, 'exit');
	const log = createInterface(child.stderr).on('line', console.error);
	const [line] = await Promise.race([once(createInterface(child.stdout), 'line'), ended]);
	assert.equal(typeof line, 'string', 'the app did not start');
	return {
		url: JSON.parse(line).url,
		data: directory.path,
		processId: child.pid,
		log,
		[Symbol.asyncDispose]: async () => {
			child.kill();
			await ended;
			await directory.remove();
		},
	};
}

/** Prints a result. One that misses its aim fails the experiment. */
export function report(result: object, isGood: boolean): void {
	console.log(JSON.stringify({ ...result, isGood }));
	if (!isGood) process.exitCode = 1;
}

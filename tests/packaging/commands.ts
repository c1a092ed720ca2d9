import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { delimiter, dirname } from 'node:path';

/** The output and exit code of a command. */
export interface Ended {
	readonly code: number | null;
	/** Both streams, in order. */
	readonly output: string;
}

/**
 * Variables of npm's scripts and of this repository's tests, which another project would not have.
 */
const OURS =
	/^(?:npm_(?:package|lifecycle|command|execpath|node_execpath)|NODE_(?:OPTIONS|TEST_|COMPILE_|PATH)|FLOTILLA_|FORCE_COLOR|INIT_CWD)/;

/** Returns the environment of a user with this Node, outside of this repository. */
export function environmentOf(node: string): NodeJS.ProcessEnv {
	const path = (process.env.PATH ?? '')
		.split(delimiter)
		.filter((directory) => !/[\\/]node_modules[\\/]/.test(directory));
	const cleaned: NodeJS.ProcessEnv = {};
	for (const [name, value] of Object.entries(process.env)) {
		if (!OURS.test(name)) cleaned[name] = value;
	}
	return { ...cleaned, PATH: [dirname(node), ...path].join(delimiter), NO_COLOR: '1' };
}

/** Runs a line in a shell, and waits for its end. */
export function inShell(
	line: string,
	cwd: string,
	env: NodeJS.ProcessEnv = environmentOf(process.execPath),
): Promise<Ended> {
	const child = spawn('sh', ['-e', '-c', line], { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] });
	let output = '';
	for (const stream of [child.stdout, child.stderr]) {
		stream.setEncoding('utf8').on('data', (text: string) => {
			output += text;
		});
	}
	return new Promise((resolve, reject) => {
		child.once('error', reject);
		child.once('close', (code) => resolve({ code, output }));
	});
}

/** Runs a line that must succeed. @returns Its output. */
export async function must(line: string, cwd: string, env?: NodeJS.ProcessEnv): Promise<string> {
	const { code, output } = await inShell(line, cwd, env);
	assert.equal(code, 0, `$ ${line}\n${output}`);
	return output;
}

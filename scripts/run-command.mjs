import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { delimiter, normalize } from 'node:path';
import { fileURLToPath } from 'node:url';

const CONDITION = '--conditions=flotilla-src';
const PARENT_EVERY_MS = 500;
const bin = fileURLToPath(new URL('../node_modules/.bin', import.meta.url));

/**
 * Runs a command with the tools of node_modules, and with the sources of the
 * packages. Passes signals on, and resolves with the exit code.
 */
export function runCommand([command, ...args], environment = {}) {
	const { PATH, NODE_OPTIONS = '' } = process.env;
	// On Windows, the tools are batch files, which need a shell. It gets one line, in which paths may have spaces.
	const shell = process.platform === 'win32' && command !== 'node';
	const line = [normalize(command), ...args.map((arg) => `"${arg}"`)].join(' ');
	const child = spawn(shell ? line : command, shell ? [] : args, {
		stdio: 'inherit',
		shell,
		env: {
			...process.env,
			PATH: `${bin}${delimiter}${PATH}`,
			NODE_OPTIONS: `${NODE_OPTIONS.replace(CONDITION, '')} ${CONDITION}`.trim(),
			...environment,
		},
	});
	for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
		process.on(signal, () => child.kill(signal));
	// npm passes a signal on to its shell only, which ends without a word.
	const parent = process.ppid;
	const watch = setInterval(() => {
		if (process.ppid === parent) return;
		clearInterval(watch);
		child.kill('SIGTERM');
	}, PARENT_EVERY_MS);
	child.once('close', () => clearInterval(watch));
	return new Promise((resolve, reject) => {
		child.once('error', (error) => reject(new Error(`cannot start ${command}: ${error.message}`)));
		child.once('exit', (code, signal) => resolve(code ?? 128 + constants.signals[signal]));
	});
}

import { spawn, spawnSync } from 'node:child_process';
import { delimiter } from 'node:path';

const OLDEST_NODE = 24;

/** The directories with commands of a project, which npm adds to the front of PATH. */
const OF_A_PROJECT = /[\\/]node_modules[\\/]/;

/** Variables that npm sets for the scripts of the current project. */
const OF_A_SCRIPT =
	/^(?:npm_(?:package|lifecycle|command|execpath|node_execpath|config_local_prefix)|INIT_CWD$)/;

/** Returns this environment without the changes that npm made. */
function shellEnvironment(): NodeJS.ProcessEnv {
	const own = Object.entries(process.env).filter(([name]) => !OF_A_SCRIPT.test(name));
	const path = (process.env.PATH ?? '')
		.split(delimiter)
		.filter((directory) => !OF_A_PROJECT.test(directory))
		.join(delimiter);
	return { ...Object.fromEntries(own), PATH: path };
}

/** Whether the `node` of the user's shell is new enough for a project. */
export function hasModernNode(): boolean {
	const { status, stdout } = spawnSync('node', ['--version'], {
		encoding: 'utf8',
		env: shellEnvironment(),
		shell: process.platform === 'win32',
	});
	return status === 0 && Number.parseInt(stdout.slice(1), 10) >= OLDEST_NODE;
}

/**
 * Runs npm. Its output goes to standard error.
 *
 * @returns Whether it succeeded.
 */
export async function npm(
	args: readonly string[],
	directory: string,
	variables: NodeJS.ProcessEnv = {},
): Promise<boolean> {
	const child = spawn('npm', args, {
		cwd: directory,
		env: { ...shellEnvironment(), ...variables },
		stdio: ['ignore', process.stderr, process.stderr],
		shell: process.platform === 'win32',
	});
	return await new Promise((resolve) => {
		child.once('error', () => resolve(false));
		child.once('close', (code) => resolve(code === 0));
	});
}

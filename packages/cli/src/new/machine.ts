import { spawn } from 'node:child_process';
import { delimiter } from 'node:path';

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

export type PackageManager = 'npm' | 'pnpm';

/** Returns the package manager that has started this process, as in `pnpm create flotilla`. Default: npm. */
export function packageManager(): PackageManager {
	return process.env.npm_config_user_agent?.startsWith('pnpm/') ? 'pnpm' : 'npm';
}

/**
 * Runs a package manager. Its output goes to standard error.
 *
 * @returns Whether it succeeded.
 */
export async function runManager(
	manager: PackageManager,
	args: readonly string[],
	directory: string,
	variables: NodeJS.ProcessEnv = {},
): Promise<boolean> {
	const child = spawn(manager, args, {
		cwd: directory,
		env: { ...shellEnvironment(), ...variables },
		stdio: ['ignore', process.stderr, process.stderr],
		shell: process.platform === 'win32',
	});
	return await new Promise((resolve) => {
		child.once('error', ({ message }) => {
			console.error(`${manager} cannot be started: ${message}`);
			resolve(false);
		});
		child.once('close', (code) => resolve(code === 0));
	});
}

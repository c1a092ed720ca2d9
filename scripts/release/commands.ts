import { spawnSync } from 'node:child_process';

/** Runs a command, whose output the user sees. @throws {Error} It has failed. */
export function run(cwd: string, command: string, ...args: readonly string[]): void {
	const { status, error } = spawnSync(command, args, { cwd, stdio: 'inherit' });
	if (status !== 0) {
		throw new Error(`${command} ${args.join(' ')} failed: ${error?.message ?? status}`);
	}
}

/** Returns the output of a command; `undefined` if it has failed. */
export function outputOf(
	cwd: string,
	command: string,
	...args: readonly string[]
): string | undefined {
	const { status, stdout } = spawnSync(command, args, { cwd, encoding: 'utf8' });
	return status === 0 ? stdout.trim() : undefined;
}

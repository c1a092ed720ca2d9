import { type ChildProcess, type SpawnOptions, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';

const prefix = ['setpriv', '--pdeathsig', 'TERM'] as const;

let prefixWorks: boolean | undefined;

/**
 * Starts a process that, on Linux, the kernel ends when this one ends, even if this one is killed.
 */
export function spawnWithUs(command: readonly string[], options: SpawnOptions): ChildProcess {
	prefixWorks ??= spawnSync('setpriv', [...prefix.slice(1), 'true']).status === 0;
	const [file = '', ...args] = prefixWorks ? [...prefix, ...command] : command;
	return spawn(file, args, options);
}

/** Starts a process that is killed when `opened` closes. */
export function spawnIn(
	opened: AsyncDisposableStack,
	command: readonly string[],
	options: SpawnOptions,
): ChildProcess {
	return opened.adopt(spawnWithUs(command, options), kill);
}

/** Kills a process, unless it has ended, and waits for its end. */
export async function kill(child: ChildProcess): Promise<void> {
	if (child.kill('SIGKILL')) await once(child, 'exit');
}

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import {
	connectToPorts,
	type FleetProcess,
	findOperationsPorts,
	replace,
} from '@flotilla/server/admin';
import { isOwnProcess, UsageError } from '@flotilla/server/cli';
import { CutAdmin, DelayAdmin, FAULT_TTL_MS } from '../up/drill-contracts.ts';

/** A slow process runs for a tenth of each period, like a container with a tenth of a processor. */
const SLOW_RUNS_MS = 10;
const SLOW_STOPS_MS = 90;

export type FaultName = 'kill' | 'freeze' | 'cut' | 'delay' | 'slow' | 'full-disk' | 'restart';

/** A fault of a process. Resolves when it is over. */
type Fault = (
	/** The processes of the service. All faults but `restart` hit the first one. */
	processes: readonly [FleetProcess, ...FleetProcess[]],
	/** How long the fault lasts, unless it ends by itself. */
	forMs: number,
	/** Ends `freeze`, `cut` and `delay` early, and the wait after `kill`. */
	signal?: AbortSignal,
) => Promise<void>;

export const faults: Readonly<Record<FaultName, Fault>> = {
	kill: async ([first], _, signal) => {
		await replace(first, 'SIGKILL', { impatience: signal });
	},
	freeze: async ([first], forMs, signal) => {
		await using _ = finallyRun('kill', '-CONT', `${first.processId}`);
		await stop(first, forMs, signal);
	},
	cut: renewed(CutAdmin),
	delay: renewed(DelayAdmin),
	slow: async ([first], forMs) => {
		await using _ = finallyRun('kill', '-CONT', `${first.processId}`);
		for (const endMs = performance.now() + forMs; performance.now() < endMs;) {
			await stop(first, SLOW_STOPS_MS);
			await setTimeout(SLOW_RUNS_MS);
		}
	},
	'full-disk': async ([first], forMs) => {
		const usual = prlimit(first, '--fsize', '--output=SOFT', '--noheadings');
		if (usual === '0') {
			throw new UsageError(
				`Process ${first.processId} cannot write already. Nothing was changed. Wait for the end of the other drill.`,
			);
		}
		await using _ = finallyRun('prlimit', `--pid=${first.processId}`, `--fsize=${usual}:`);
		prlimit(first, '--fsize=0:');
		await setTimeout(forMs);
	},
	restart: async (processes) => {
		for (const one of processes) await replace(one, 'SIGTERM');
	},
};

/** A fault that the process causes itself, as long as it is asked again and again. */
function renewed(contract: typeof CutAdmin): Fault {
	return async ([{ data }], forMs, signal) => {
		const ports = findOperationsPorts(data).slice(0, 1);
		const sparedPort = Number(URL.parse(ports[0]?.url ?? '')?.port);
		// Unlike `adminClient`, this fails if the process was not started by `flotilla up`.
		const set = (active: boolean) =>
			connectToPorts(ports).admin(`${contract.name}/set`, { input: { active, sparedPort } });
		for (const endMs = performance.now() + forMs; performance.now() < endMs && !signal?.aborted;) {
			await set(true);
			await setTimeout(Math.max(0, Math.min(FAULT_TTL_MS / 4, endMs - performance.now())));
		}
		await set(false);
	};
}

async function stop(
	{ processId }: FleetProcess,
	forMs: number,
	signal?: AbortSignal,
): Promise<void> {
	if (isOwnProcess(processId)) process.kill(processId, 'SIGSTOP');
	await setTimeout(forMs, undefined, { signal }).catch(() => {});
	// It may have exited already.
	if (isOwnProcess(processId)) process.kill(processId, 'SIGCONT');
}

/**
 * Runs a command on disposal, or when this process ends, even by SIGKILL: a shell outside of its process group waits
 * until the pipe between them closes.
 */
function finallyRun(...command: readonly string[]): AsyncDisposable {
	const shell = spawn('/bin/sh', ['-c', 'read -r line; "$@"', 'drill', ...command], {
		detached: true,
		stdio: ['pipe', 'ignore', 'inherit'],
	});
	const ended = once(shell, 'exit');
	return {
		async [Symbol.asyncDispose]() {
			shell.stdin.end();
			await ended;
		},
	};
}

/** Reads or sets a limit of a process. With a file size of 0, the kernel rejects each of its writes to a file. */
function prlimit({ processId }: FleetProcess, ...args: readonly string[]): string {
	const { error, status, stdout, stderr } = spawnSync('prlimit', [`--pid=${processId}`, ...args], {
		encoding: 'utf8',
	});
	if (status === 0) return stdout.trim();
	throw new UsageError(
		`full-disk needs the Linux command prlimit, which failed: ${error?.message ?? stderr.trim()}.`,
	);
}

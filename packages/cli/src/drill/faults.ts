import { spawnSync } from 'node:child_process';
import { setTimeout } from 'node:timers/promises';
import { askOperations, findOperationsPorts } from '../project/operations-port.ts';
import { isOwnProcess } from '../project/running-description.ts';
import { type FleetProcess, replace } from '../up/fleet-process.ts';
import { CUT_LASTS_MS } from '../up/network-cut.ts';
import { UsageError } from '../usage-error.ts';

/** A slow process runs for a tenth of each period, like a container with a tenth of a processor. */
const SLOW_RUNS_MS = 10;
const SLOW_STOPS_MS = 90;

export type FaultName = 'kill' | 'freeze' | 'cut' | 'slow' | 'full-disk' | 'restart';

/** A fault of a process. Resolves when it is over. */
type Fault = (
	/** The processes of the service. All faults but `restart` hit the first one. */
	processes: readonly [FleetProcess, ...FleetProcess[]],
	/** How long the fault lasts, unless it ends by itself. */
	forMs: number,
) => Promise<void>;

export const faults: Readonly<Record<FaultName, Fault>> = {
	kill: async ([first]) => {
		await replace(first, 'SIGKILL');
	},
	freeze: ([first], forMs) => stop(first, forMs),
	cut: async ([{ data }], forMs) => {
		const ports = findOperationsPorts(data).slice(0, 1);
		const spare = URL.parse(ports[0]?.url ?? '')?.port;
		for (const endMs = performance.now() + forMs; performance.now() < endMs; ) {
			await askOperations(ports, 'POST /drill/cut', { spare });
			await setTimeout(Math.max(0, Math.min(CUT_LASTS_MS / 4, endMs - performance.now())));
		}
		await askOperations(ports, 'DELETE /drill/cut');
	},
	slow: async ([first], forMs) => {
		for (const endMs = performance.now() + forMs; performance.now() < endMs; ) {
			await stop(first, SLOW_STOPS_MS);
			await setTimeout(SLOW_RUNS_MS);
		}
	},
	'full-disk': async ([first], forMs) => {
		const usual = prlimit(first, '--fsize', '--output=SOFT', '--noheadings');
		prlimit(first, '--fsize=0:');
		await undoAfter(first, forMs, () => prlimit(first, `--fsize=${usual}:`));
	},
	restart: async (processes) => {
		for (const one of processes) await replace(one, 'SIGTERM');
	},
};

async function stop(victim: FleetProcess, forMs: number): Promise<void> {
	if (isOwnProcess(victim.processId)) process.kill(victim.processId, 'SIGSTOP');
	await undoAfter(victim, forMs, () => process.kill(victim.processId, 'SIGCONT'));
}

/** Ends a fault after a time, or when this command is interrupted. */
async function undoAfter(
	{ processId }: FleetProcess,
	forMs: number,
	undo: () => void,
): Promise<void> {
	const end = (): void => {
		// It may have ended meanwhile.
		if (isOwnProcess(processId)) undo();
	};
	process.once('exit', end);
	await setTimeout(forMs);
	process.off('exit', end);
	end();
}

/** Reads or sets a limit of a process. With a file size of 0, the kernel refuses each of its writes to a file. */
function prlimit({ processId }: FleetProcess, ...args: readonly string[]): string {
	const { error, status, stdout, stderr } = spawnSync('prlimit', [`--pid=${processId}`, ...args], {
		encoding: 'utf8',
	});
	if (status === 0) return stdout.trim();
	throw new UsageError(
		`full-disk needs the program prlimit of Linux, which failed: ${error?.message ?? stderr.trim()}.`,
	);
}

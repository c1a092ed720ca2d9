import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { HeapBytes } from './heap-bytes.ts';

const POLL_MS = 10;
const REPORT_LIMIT_MS = 60_000;

/** The variables with which a process and all its Node descendants can be measured. They report to files in `directory`. */
export function probeEnvironment(directory: string): Readonly<Record<string, string>> {
	const preload = `--import=${import.meta.resolve('./heap-probe.mjs')}`;
	const options = `${process.env.NODE_OPTIONS ?? ''} ${preload}`.trim();
	return { NODE_OPTIONS: options, BENCH_HEAP_DIRECTORY: directory };
}

/**
 * Counts the heap bytes of processes during `work`, once in their life. Those that are not Node do not count.
 *
 * @returns `undefined` if none is Node; `work` has not run then.
 */
export async function heapBytesOf(
	processes: readonly number[],
	work: () => Promise<void>,
): Promise<HeapBytes | undefined> {
	const probed = processes.filter((id) => existsSync(fileOf(id)));
	if (probed.length === 0) return undefined;
	await Promise.all(probed.map((id) => advance(id, 'counting')));
	await work();
	const counts = await Promise.all(probed.map((id) => advance(id, 'counted')));
	return {
		allocated: counts.reduce((sum, { allocated }) => sum + allocated, 0),
		promoted: counts.reduce((sum, { promoted }) => sum + promoted, 0),
	};
}

async function advance(id: number, state: 'counting' | 'counted'): Promise<HeapBytes> {
	process.kill(id, 'SIGURG');
	for (let waitedMs = 0; waitedMs < REPORT_LIMIT_MS; waitedMs += POLL_MS) {
		await sleep(POLL_MS);
		const report = JSON.parse(readFileSync(fileOf(id), 'utf8'));
		if (report.state === state) return report;
	}
	throw new Error(`process ${id} does not report its heap`);
}

function fileOf(id: number): string {
	return join(process.env.BENCH_HEAP_DIRECTORY ?? '', String(id));
}

// Reads the CPU time and memory of other processes from the kernel (Linux only, proc(5)).
import { readdirSync, readFileSync } from 'node:fs';

/** The CPU time and memory of processes. */
export interface Usage {
	/** The user and system time between the start and the end of the measurement. */
	readonly cpuUs: number;
	/** The current memory. Shared pages count once for each process. */
	readonly rssBytes: number;
}

/** Processes with all of their descendants. */
export interface ProcessTree {
	readonly roots: readonly number[];
	/** Descendants to exclude, with all of theirs. */
	readonly without?: readonly number[];
}

const TICK_US = 10_000;

/**
 * Begins to measure a whole process tree, and returns a function for the end. This process may belong to the tree: its
 * own work for the measurement does not count. The CPU time of a thread is lost when it ends, so the threads should stay.
 *
 * @throws {Error} One of the roots is not running.
 */
export function measureTree(treeOf: () => ProcessTree): () => Usage {
	const tree = treeOf();
	const before = processesOf(tree);
	// A root comes first, so this process is the last one here and the first one in the end.
	const startedUs = before
		.toReversed()
		.reduce((sum, id) => sum + unlessEnded(tree, id, cpuUsOf), 0);
	return () => {
		let cpuUs = before.reduce((sum, id) => sum + unlessEnded(tree, id, cpuUsOf), -startedUs);
		let rssBytes = 0;
		for (const id of processesOf(treeOf())) {
			if (!before.includes(id)) cpuUs += unlessEnded(tree, id, cpuUsOf);
			rssBytes += unlessEnded(tree, id, rssBytesOf);
		}
		return { cpuUs, rssBytes };
	};
}

/** Descendants may end at any time. Their parent has their CPU time then. */
function unlessEnded({ roots }: ProcessTree, id: number, measure: (id: number) => number): number {
	try {
		return measure(id);
	} catch (error) {
		if (roots.includes(id)) throw new Error(`process ${id} has ended`, { cause: error });
		return 0;
	}
}

/** Returns the current number of processes. */
export function treeSize(tree: ProcessTree): number {
	return processesOf(tree).length;
}

/** Returns the ids of the processes. */
export function processesOf({ roots, without = [] }: ProcessTree): readonly number[] {
	const children = Map.groupBy(runningProcesses(), parentOf);
	const found = new Set<number>(roots);
	// Iterating over a set includes elements that are added during the iteration.
	for (const id of found) {
		for (const child of children.get(id) ?? []) if (!without.includes(child)) found.add(child);
	}
	return [...found];
}

/** Returns how often the main thread of a process has gone to sleep. */
export function wakeUpsOf(id: number): number {
	const status = readFileSync(`/proc/${id}/status`, 'utf8');
	return Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(status)?.[1]);
}

export function childrenOf(id: number): readonly number[] {
	return runningProcesses().filter((one) => parentOf(one) === id);
}

/** Returns the command line or the title of a process; empty if it does not exist. */
export function titleOf(id: number): string {
	try {
		return readFileSync(`/proc/${id}/cmdline`, 'utf8').replaceAll('\0', ' ').trimEnd();
	} catch {
		return ''; // The process has ended in the meantime.
	}
}

function runningProcesses(): readonly number[] {
	if (process.platform !== 'linux') {
		throw new Error('What other processes use is measured on Linux only.');
	}
	return readdirSync('/proc')
		.filter((name) => /^\d+$/.test(name))
		.map(Number);
}

/** Returns the parent of a process; `undefined` if the process does not exist. */
export function parentOf(id: number): number | undefined {
	try {
		return Number(statOf(id)[1]);
	} catch {
		return undefined; // The process has ended in the meantime.
	}
}

/**
 * Returns the CPU time of the threads in nanoseconds, because `stat` has a low resolution, and that
 * of ended children.
 */
function cpuUsOf(id: number): number {
	const directory = `/proc/${id}/task`;
	const threads = readdirSync(directory).map((thread) => {
		const [ranNs] = readFileSync(`${directory}/${thread}/schedstat`, 'utf8').split(' ');
		return Number(ranNs) / 1_000;
	});
	return threads.reduce((total, us) => total + us, endedChildrenUsOf(id));
}

/** Returns the CPU time of the children of a process that have ended, with their descendants. */
export function endedChildrenUsOf(id: number): number {
	const stat = statOf(id);
	return (Number(stat[13]) + Number(stat[14])) * TICK_US;
}

/** Counts the pages, because the counters in `stat` lag behind. */
function rssBytesOf(id: number): number {
	const text = readFileSync(`/proc/${id}/smaps_rollup`, 'utf8');
	const kib = /^Rss: +(\d+) kB$/m.exec(text)?.[1];
	if (kib === undefined) throw new Error(`process ${id} has no memory any more`);
	return Number(kib) * 1_024;
}

/**
 * Returns the fields from the third on. The second is the name of the command, which may contain
 * any character.
 */
function statOf(id: number): readonly string[] {
	const text = readFileSync(`/proc/${id}/stat`, 'utf8');
	return text.slice(text.lastIndexOf(')') + 2).split(' ');
}

import { setTimeout as after } from 'node:timers/promises';
import { Autoscaler, type Load, type ScalingDecision } from '@flotilla/protocols';
import { adminClient, allPages, EventsAdmin, type ReaderStatus } from 'flotilla/admin';
import { nodeHost } from 'flotilla/engine';
import { BackgroundTask } from 'flotilla/feature';
import { connectToPorts, findOperationsPorts, statusOf } from '../admin/operations-port.ts';
import type { ProcessGroup } from '../project/process-groups.ts';
import type { Planned } from './plan.ts';
import type { Processes } from './processes.ts';

const POLL_INTERVAL_MS = 2_000;
/** A process that runs and responds later than this counts as always busy. */
const LATE_MS = 4_000;
const WAITING_SECONDS = 5;

export interface AutoscalingParts {
	readonly plan: readonly Planned[];
	readonly processes: Processes;
	readonly dataOf: (planned: Planned) => string;
}

/** The state of a process at one poll. */
interface Reported {
	readonly atMs: number;
	readonly processId?: number | undefined;
	/** How long its event loops have been busy, on average; absent if it was late. */
	readonly busyMs?: number;
	/** Absent if it or its databases were late. */
	readonly readers?: readonly ReaderStatus[] | undefined;
}

/** Measures the processes for an `Autoscaler`, and starts and stops the spare ones as it decides. */
export class Autoscaling implements Disposable {
	readonly #parts: AutoscalingParts;
	readonly #scalers = new Map<ProcessGroup, Autoscaler>();
	readonly #task = new BackgroundTask({
		clock: nodeHost().clock,
		intervalMs: POLL_INTERVAL_MS,
		run: () => this.#poll(),
	});
	#reported: ReadonlyMap<Planned, Reported> = new Map();

	constructor(parts: AutoscalingParts) {
		this.#parts = parts;
		for (const { group, isSpare } of parts.plan) {
			const waitingMs = (group.waitingSeconds ?? WAITING_SECONDS) * 1_000;
			if (isSpare) this.#scalers.set(group, new Autoscaler({ ...group, waitingMs }));
		}
		if (this.#scalers.size > 0) this.#task.start(POLL_INTERVAL_MS);
	}

	[Symbol.dispose](): void {
		this.#task.stop();
		// A poll in progress must not start a process.
		this.#scalers.clear();
	}

	async #poll(): Promise<void> {
		const { plan, processes } = this.#parts;
		const before = this.#reported;
		const running = plan.filter((planned) => processes.has(planned));
		this.#reported = new Map((await Promise.all(running.map((one) => this.#ask(one)))).flat());
		for (const [group, scaler] of this.#scalers) {
			const decision = scaler.step(performance.now(), this.#loadOf(group, before));
			if (decision !== undefined) this.#scale(group, decision);
		}
	}

	async #ask(planned: Planned): Promise<readonly [Planned, Reported][]> {
		try {
			const ports = findOperationsPorts(this.#parts.dataOf(planned));
			const threads = await inTime(statusOf(ports));
			const atMs = performance.now();
			if (threads === undefined) return [[planned, { atMs }]];
			if (threads.length < planned.group.cpus) return [];
			const busyMs = threads.reduce((sum, one) => sum + one.busyMs, 0) / threads.length;
			const events = adminClient(EventsAdmin, connectToPorts(ports.slice(0, 1)));
			const readers = (await inTime(allPages((page) => events.readers({}, page))))?.items;
			return [[planned, { atMs, processId: threads[0]?.processId, busyMs, readers }]];
		} catch {
			// It does not run now.
			return [];
		}
	}

	#loadOf(group: ProcessGroup, before: ReadonlyMap<Planned, Reported>): Load {
		const busy = [...this.#reported].flatMap(([planned, second]) => {
			const first = before.get(planned);
			if (planned.group !== group) return [];
			if (second.busyMs === undefined) return [1];
			if (first?.busyMs === undefined || first.processId !== second.processId) return [];
			return [Math.min(1, (second.busyMs - first.busyMs) / (second.atMs - first.atMs))];
		});
		const ages = [...this.#reported.values()]
			.flatMap(({ readers = [] }) => readers)
			.filter(({ reader, waiting }) => group.services.includes(reader) && waiting > 0)
			.map(({ oldestAtMs = Date.now() }) => Date.now() - oldestAtMs);
		// Events wait at their emitter, so a silent group may hide some.
		const heard = new Set(
			[...this.#reported].map(([planned, { readers }]) => readers && planned.group),
		);
		const isKnown = ages.length > 0 || this.#parts.plan.every((one) => heard.has(one.group));
		return { atMs: performance.now(), busy, waitingMs: isKnown ? Math.max(0, ...ages) : undefined };
	}

	#scale(group: ProcessGroup, { from, to, why }: ScalingDecision): void {
		const { plan, processes } = this.#parts;
		const own = plan.filter((planned) => planned.group === group);
		const changed = own.slice(Math.min(from, to), Math.max(from, to));
		processes.print(changed[0] as Planned, `${group.name} scales from ${from} to ${to}: ${why}`);
		for (const planned of changed) void processes[to > from ? 'start' : 'stop'](planned);
	}
}

function inTime<T>(result: Promise<T>): Promise<T | undefined> {
	return Promise.race([result, after(LATE_MS, undefined, { ref: false })]);
}

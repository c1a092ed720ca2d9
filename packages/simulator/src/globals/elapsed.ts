import type { SimulatedProcess } from '../kernel/kernel.ts';
import { reject, rejectMember } from './escape.ts';
import type { Patches } from './patch.ts';
import { inside } from './run.ts';

const USE_NOW = 'Use performance.now(), or a span.';

/** Makes `performance` and the timestamps of events use the monotonic clock of the process. */
export function patchElapsed(patches: Patches, perfHooks: Readonly<Record<string, unknown>>): void {
	const { performance } = globalThis;
	const realNow = performance.now.bind(performance);
	patches.value(performance, 'now', () => inside()?.monotonicMs() ?? realNow());
	patches.getter(performance, 'timeOrigin', originOf);
	patches.virtual(performance, 'mark', (process, [name, options]) => {
		// Not recorded, because the timeline belongs to the whole thread.
		return new PerformanceMark(String(name), {
			startTime: process.monotonicMs(),
			...(options as PerformanceMarkOptions | undefined),
		});
	});
	for (const name of ['measure', 'timerify', 'eventLoopUtilization', 'toJSON']) {
		reject(patches, performance, name, `performance.${name}`, USE_NOW);
	}
	for (const name of ['getEntries', 'getEntriesByName', 'getEntriesByType']) {
		patches.virtual(performance, name, () => []);
	}
	rejectMember(patches, performance, 'nodeTiming', 'performance.nodeTiming', USE_NOW);
	for (const name of [
		'monitorEventLoopDelay',
		'PerformanceObserver',
		'timerify',
		'eventLoopUtilization',
	]) {
		reject(patches, perfHooks, name, `node:perf_hooks ${name}`, USE_NOW);
	}
	patches.getter(Event.prototype, 'timeStamp', (process) => process.monotonicMs());
}

interface PerformanceMarkOptions {
	readonly startTime?: number;
	readonly detail?: unknown;
}

const origins = new WeakMap<SimulatedProcess, number>();

/** Returns the time origin, which never changes after its first use. */
function originOf(process: SimulatedProcess): number {
	return origins.getOrInsertComputed(process, () => process.wallMs() - process.monotonicMs());
}

/** Patches `process.hrtime` and `process.uptime`. */
export function patchProcessClock(patches: Patches): void {
	const nanoseconds = (machine: SimulatedProcess): bigint =>
		BigInt(Math.round(machine.monotonicMs() * 1_000)) * 1_000n;
	patches.virtual(process, 'hrtime', (machine, [previous]) => {
		const [seconds, rest] = (previous ?? [0, 0]) as [number, number];
		const passed = nanoseconds(machine) - (BigInt(seconds) * BILLION + BigInt(rest));
		return [Number(passed / BILLION), Number(passed % BILLION)];
	});
	patches.virtual(process.hrtime, 'bigint', nanoseconds);
	patches.virtual(process, 'uptime', (machine) => machine.monotonicMs() / 1_000);
}

const BILLION = 1_000_000_000n;

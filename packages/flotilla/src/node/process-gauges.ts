import { getHeapStatistics } from 'node:v8';
import type { Metrics } from '../telemetry/metrics.ts';
import { NodeClock } from './clock.ts';
import { LoopDelays } from './loop-delays.ts';

/** Readers within this time share a measurement of the event loop: a shorter one is noise. */
const windowMs = 1_000;

/** Adds the use and the saturation of this process to its metrics, until the returned function is called. */
export function observeProcess(metrics: Metrics): () => void {
	const delays = new LoopDelays(new NodeClock());
	let before = performance.eventLoopUtilization();
	const gauge = (name: string, help: string) => metrics.gauge(name, help, {});
	const cpu = metrics.counter('process.cpu.time[s]', 'CPU time of all threads.', {});
	const resident = gauge('process.memory.usage[By]', 'Resident memory.');
	const heap = gauge('v8js.memory.heap.used[By]', 'Memory of JavaScript objects.');
	const use = gauge(
		'nodejs.eventloop.utilization[1]',
		'The busy share of the time since the last reading.',
	);
	const delay = gauge(
		'nodejs.eventloop.delay.p99[s]',
		'How late timers were since the last reading.',
	);
	metrics.observe(() => {
		const { user, system } = process.cpuUsage();
		cpu.value = (user + system) / 1e6;
		heap.value = getHeapStatistics().used_heap_size;
		resident.value = residentBytes() ?? resident.value;
		const { active, idle, utilization } = performance.eventLoopUtilization(before);
		if (active + idle < windowMs) return;
		before = performance.eventLoopUtilization();
		use.value = utilization;
		delay.value = delays.takeP99Ms() / 1_000;
	});
	return () => delays.close();
}

/** Linux reports it in a file, which a process without free descriptors cannot open. */
function residentBytes(): number | undefined {
	try {
		return process.memoryUsage.rss();
	} catch {
		return undefined;
	}
}

import {
	type AskedProcesses,
	askOperations,
	findOperationsPorts,
} from '../project/operations-port.ts';
import { printRows } from '../terminal/print-rows.ts';
import { duration, quantity } from '../terminal/quantity.ts';
import { table } from '../terminal/table.ts';

/** A process, as its operations port describes it. */
export interface ProcessStatus {
	readonly app: string;
	readonly instance: string;
	readonly processId: number;
	/** Its services with their major versions. */
	readonly serves: readonly string[];
	readonly startedAtMs: number;
	/** Where other processes reach it, `127.0.0.1:7400`; `null` if it only calls. */
	readonly endpoint: string | null;
	/** How long its event loop has been busy since the start. */
	readonly busyMs: number;
	/** The CPU time of all its threads since the start. */
	readonly cpuMs: number;
	readonly residentBytes: number;
	readonly links: readonly {
		readonly service: string;
		readonly endpoint: string;
		readonly instance: string | null;
		readonly breaker: 'closed' | 'open' | 'half-open';
		readonly lastFailure: string | null;
	}[];
}

/** A subscriber of a service, as the process of that service describes it. */
export interface ReaderStatus {
	readonly service: string;
	readonly reader: string;
	readonly waiting: number;
	readonly oldestAtMs?: number;
}

export async function status({ data, json }: AskedProcesses): Promise<void> {
	const ports = findOperationsPorts(data);
	const silent: string[] = [];
	/** A process that does not answer is what the operator looks for, so it hides no other. */
	const ask = async <Row>(route: string): Promise<readonly Row[]> => {
		const answers = await Promise.allSettled(
			ports.map((port) => askOperations<Row>([port], route)),
		);
		return answers.flatMap((answer) => {
			if (answer.status === 'fulfilled') return answer.value;
			silent.push((answer.reason as Error).message);
			return [];
		});
	};
	const [processes, readers] = await Promise.all([
		ask<ProcessStatus>('GET /process'),
		ask<ReaderStatus>('GET /events'),
	]);
	const unanswered = [...new Set(silent)];
	const rows = processes.map(({ app, processId, serves, startedAtMs }) => [
		app,
		String(processId),
		duration(Date.now() - startedAtMs),
		serves.join(', ') || 'the gateway',
	]);
	const problems = [...unanswered, ...processes.flatMap(brokenLinks), ...readers.flatMap(backlog)];
	const all = table([['APP', 'PROCESS', 'SINCE', 'RUNS'], ...rows]);
	printRows(processes, json, () =>
		[all, ...(problems.length === 0 ? [] : ['', ...problems])].join('\n'),
	);
	if (json) for (const one of unanswered) console.error(one);
}

function brokenLinks({ processId, links }: ProcessStatus): readonly string[] {
	return links
		.filter(({ instance, breaker }) => instance === null || breaker !== 'closed')
		.map(({ service, endpoint, instance, lastFailure }) => {
			const what = instance === null ? 'is not connected' : 'gets no calls after many failures';
			const reason = lastFailure === null ? '' : `: ${lastFailure.split('\n')[0]}`;
			return `${service} at ${endpoint} ${what} (process ${processId})${reason}`;
		});
}

function backlog({ service, reader, waiting, oldestAtMs }: ReaderStatus): readonly string[] {
	if (waiting === 0) return [];
	const since =
		oldestAtMs === undefined ? '' : `, the oldest for ${duration(Date.now() - oldestAtMs)}`;
	return [`${quantity(waiting, 'event')} of ${service} wait for ${reader}${since}`];
}

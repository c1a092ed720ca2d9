import { dirname } from 'node:path';
import {
	type AdminOrigin,
	adminClient,
	allPages,
	describeFailure,
	EventsAdmin,
	ProcessesAdmin,
	type ProcessStatus,
	type ReaderStatus,
} from 'flotilla/admin';
import { onShardText } from '../terminal/on-shard.ts';
import { printRows } from '../terminal/print-rows.ts';
import { duration, quantity } from '../terminal/quantity.ts';
import { table } from '../terminal/table.ts';
import { type DownProcess, readDownFile } from '../up/down-file.ts';
import { connectTo, portsOf, type TargetArguments } from './operations-port.ts';
import { reportFailures } from './print-page.ts';

export async function status(options: TargetArguments): Promise<void> {
	const app = connectTo(options);
	const down = downProcesses(options);
	const [processes, readers] = await Promise.all([
		allPages((page) => adminClient(ProcessesAdmin, app).list({}, page)),
		// The processes are worth showing even while all databases are unavailable.
		allPages((page) => adminClient(EventsAdmin, app).readers({}, page)).catch(
			(error: Error) => error,
		),
	]);
	const rows = processes.items
		.toSorted(
			(left, right) =>
				String(left.serves).localeCompare(String(right.serves)) ||
				(left.shard ?? 0) - (right.shard ?? 0),
		)
		.map(({ app: name, processId, startedAtMs, serves, shard, instance, machine, version }) => [
			name,
			String(processId),
			duration(Date.now() - startedAtMs),
			onShardText(serves.join(', ') || 'the gateway', shard),
			instance,
			machine ?? '-',
			version ?? '-',
		]);
	const problems = new Set([
		...down,
		...processes.failures.map(describeFailure),
		...processes.items.flatMap(brokenLinks),
		...(readers instanceof Error
			? [`The event backlog is unknown. ${readers.message}`]
			: [...readers.failures.map(describeFailure), ...readers.items.flatMap(backlog)]),
	]);
	const all = table([
		['APP', 'PROCESS', 'SINCE', 'RUNS', 'INSTANCE', 'MACHINE', 'VERSION'],
		...rows,
	]);
	printRows(processes.items, options.json, () =>
		[all, ...(problems.size === 0 ? [] : ['', ...problems])].join('\n'),
	);
	if (!options.json) return;
	reportFailures(processes);
	for (const line of down) console.error(`warning: ${line}`);
}

/** Describes the processes that a local `flotilla up` misses. */
function downProcesses(target: TargetArguments): ReadonlySet<string> {
	const all = portsOf(target).flatMap(({ data, app }) => readDownFile(dirname(data), app));
	return new Set(all.map(describeDown));
}

function describeDown({ name, how, staysDown }: DownProcess): string {
	return staysDown
		? `${name} has ended too often, at last ${how}, and stays down. The log of \`flotilla up\` says why. Fix that, and start \`flotilla up\` again.`
		: `${name} has ended ${how}, and \`flotilla up\` is starting it again.`;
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

function backlog({
	service,
	shard,
	reader,
	waiting,
	oldestAtMs,
}: ReaderStatus & AdminOrigin<'service'>): readonly string[] {
	if (waiting === 0) return [];
	const since =
		oldestAtMs === undefined ? '' : `, the oldest for ${duration(Date.now() - oldestAtMs)}`;
	return [
		`${quantity(waiting, 'event')} of ${onShardText(service, shard)} wait for ${reader}${since}`,
	];
}

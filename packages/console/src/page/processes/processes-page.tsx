import { useMemo, useRef } from 'preact/hooks';
import type { FleetStatus } from '../../contract.ts';
import { useQuery } from '../state/api.ts';
import { Badge, Card, ErrorText, Facts, Loaded, Named } from '../view/elements.tsx';
import { bytes, duration, percent } from '../view/format.ts';
import { type Column, Table } from '../view/table.tsx';
import { Members } from './members.tsx';

type Process = FleetStatus['processes'][number];

const nameOf = ({ serves }: Process): string => serves.join(', ') || 'gateway';

export function ProcessesPage() {
	return <Loaded from={useQuery('fleet', {})}>{(fleet) => <Overview fleet={fleet} />}</Loaded>;
}

function Overview({ fleet }: { readonly fleet: FleetStatus }) {
	const { processes, unreachable, groups } = fleet;
	const problems = (total: number) => <span class={total > 0 ? 'ink bad' : ''}>{total}</span>;
	return (
		<>
			<Facts
				look="tiles"
				of={{
					Running: processes.length,
					'Not ready': problems(processes.filter(({ health }) => health?.ready === false).length),
					Unreachable: problems(unreachable.length),
					Versions: new Set(processes.flatMap(({ version }) => version ?? [])).size || undefined,
				}}
			/>
			{unreachable.length > 0 && (
				<Card title="Unreachable">
					<Table
						rows={unreachable}
						keyOf={({ name }) => name}
						columns={[
							['Process', ({ name }) => <b>{name}</b>],
							['Reason', ({ reason }) => <ErrorText text={reason} />],
						]}
					/>
				</Card>
			)}
			<Running fleet={fleet} />
			<Members groups={groups} />
		</>
	);
}

function Running({ fleet }: { readonly fleet: FleetStatus }) {
	const { nowMs, processes, groups } = fleet;
	const before = usePrevious(fleet);
	const ageMs = ({ startedAtMs }: Process): number => nowMs - startedAtMs;
	const usage = (title: string, field: 'cpuMs' | 'busyMs'): Column<Process> => {
		const shareOf = (now: Process): number => {
			const then = before?.processes.find(
				({ instance, startedAtMs }) => instance === now.instance && startedAtMs === now.startedAtMs,
			);
			return before && then ? (now[field] - then[field]) / (nowMs - before.nowMs) : -1;
		};
		return [title, (row) => (shareOf(row) < 0 ? '–' : percent(shareOf(row))), shareOf];
	};
	return (
		<Card
			title="Running"
			note="Usage since the last refresh. Threads share the CPU and memory of their process."
		>
			<Table
				rows={processes.toSorted(
					(a, b) =>
						nameOf(a).localeCompare(nameOf(b)) ||
						(a.shard ?? 0) - (b.shard ?? 0) ||
						a.startedAtMs - b.startedAtMs,
				)}
				keyOf={({ app, instance }) => `${app} ${instance}`}
				empty="The console reaches no process. For an app on other machines, it needs FLOTILLA_ADMIN_ADDRESS and FLOTILLA_ADMIN_TOKEN."
				columns={[
					['Runs', (row) => <Name process={row} groups={groups} />],
					['Machine', (row) => <Named id={`process ${row.processId}`}>{row.machine ?? '–'}</Named>],
					[
						'Version',
						({ version }) => <span title={version}>{version?.split('/').at(-1) ?? '–'}</span>,
					],
					['Health', (row) => <Health {...row} />],
					['Uptime', (row) => duration(ageMs(row)), ageMs],
					usage('CPU', 'cpuMs'),
					usage('Event loop', 'busyMs'),
					['Memory', (row) => bytes(row.residentBytes), (row) => row.residentBytes],
				]}
			/>
		</Card>
	);
}

function Name({ process, groups }: { readonly process: Process } & Pick<FleetStatus, 'groups'>) {
	const view = groups.find(({ instance }) => instance === process.instance);
	return (
		<Named id={process.instance}>
			<b class="wrapped">{nameOf(process)}</b>{' '}
			{process.shard !== undefined && <Badge>shard {process.shard}</Badge>}{' '}
			{view && <Badge>member {view.member}</Badge>}{' '}
			{view && view.leader === view.member && <Badge tone="good">leader</Badge>}
		</Named>
	);
}

function Health({ health }: Process) {
	if (health === undefined) return <Badge>unknown</Badge>;
	const broken = health.parts.filter(({ ok }) => !ok);
	const tone = broken.length > 0 ? 'warn' : 'good';
	return (
		<>
			{health.ready ? <Badge tone={tone}>ready</Badge> : <Badge tone="bad">not ready</Badge>}
			{broken.map(({ name, reason }) => (
				<ErrorText key={name} text={`${name}: ${reason}`} />
			))}
		</>
	);
}

/** Returns the value that came before this one. */
function usePrevious<Value>(value: Value): Value | undefined {
	const last = useRef<Value | undefined>(undefined);
	return useMemo(() => {
		const before = last.current;
		last.current = value;
		return before;
	}, [value]);
}

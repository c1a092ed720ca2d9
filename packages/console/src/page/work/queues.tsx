import type { Result } from '../state/api.ts';
import { linkTo } from '../state/location.ts';
import { nowMs } from '../state/time.ts';
import { Badge, Card, ServiceName } from '../view/elements.tsx';
import { count, duration } from '../view/format.ts';
import { type Column, Table } from '../view/table.tsx';
import { Decisions, Subject } from './decisions.tsx';

export type Work = Result<'work'>;

export const FIRST_ROWS = 5;

export const JOB_TONES = {
	due: 'plain',
	delayed: 'plain',
	retrying: 'warn',
	failed: 'bad',
} as const;

export const failuresColumn: Column<{ readonly attempts: number }> = [
	'Failures',
	({ attempts }) => attempts,
	({ attempts }) => attempts,
];

export function Readers({ readers }: Work) {
	const ageMs = ({ oldestAtMs }: Work['readers'][number]): number =>
		oldestAtMs ? nowMs() - oldestAtMs : 0;
	return (
		<Card title="Events on their way">
			<Table
				rows={readers}
				first={FIRST_ROWS}
				keyOf={({ service, shard, reader }) => `${service} ${shard} ${reader}`}
				empty="No service reads the events of another one."
				columns={[
					['From', ({ service, shard }) => <ServiceName name={service} shard={shard} />],
					['Reader', ({ reader }) => reader],
					['Waiting', ({ waiting }) => count(waiting), ({ waiting }) => waiting],
					['Oldest', (row) => (row.oldestAtMs ? duration(ageMs(row)) : '–'), ageMs],
					[
						'Failed keys',
						({ failedKeys }) =>
							failedKeys > 0 ? <Badge tone="bad">{count(failedKeys)}</Badge> : 0,
						({ failedKeys }) => failedKeys,
					],
					[
						'Backlogged keys',
						({ backloggedKeys }) => count(backloggedKeys),
						({ backloggedKeys }) => backloggedKeys,
					],
				]}
			/>
		</Card>
	);
}

/** For how long a job has been running, and what its handler has reported last. */
function progressOf({ startedAtMs, progress }: Work['jobs'][number]): string {
	const running =
		startedAtMs === undefined ? [] : [`running for ${duration(nowMs() - startedAtMs)}`];
	return [...running, ...(progress === undefined ? [] : [progress.slice(0, 80)])].join(': ');
}

function subjectOf(job: Work['jobs'][number]) {
	const remarks = [job.key && `key ${job.key}`, progressOf(job)].filter(Boolean).join(' · ');
	return (
		<Subject {...job} kind="job" name={job.command}>
			{remarks && <div class="quiet">{remarks}</div>}
		</Subject>
	);
}

export function Jobs({ jobs }: Work) {
	return (
		<Card title="Jobs" note={<a href={linkTo('work', { list: 'jobs' })}>Find jobs</a>}>
			<JobTable rows={jobs} first={FIRST_ROWS} empty="No job waits." />
		</Card>
	);
}

interface JobTableProps {
	readonly rows: Work['jobs'];
	readonly first?: number;
	readonly empty: string;
}

export function JobTable(table: JobTableProps) {
	return (
		<Table
			{...table}
			keyOf={({ service, shard, id }) => `${service} ${shard} ${id}`}
			columns={[
				['Command, id and last error', subjectOf],
				['From', ({ service, shard }) => <ServiceName name={service} shard={shard} />],
				[
					'State',
					({ state, phase, dueAtMs }) => (
						<Badge tone={JOB_TONES[state]}>
							{state === 'delayed' ? `due in ${duration(dueAtMs - nowMs())}` : phase}
						</Badge>
					),
				],
				['Age', ({ sentAtMs }) => duration(nowMs() - sentAtMs), ({ sentAtMs }) => -sentAtMs],
				failuresColumn,
				['Actions', (job) => <Decisions {...job} kind="job" name={job.command} />],
			]}
		/>
	);
}

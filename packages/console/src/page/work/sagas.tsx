import type { Trace } from '@flotilla/opentelemetry/queries';
import { type Result, useQuery } from '../state/api.ts';
import { linkTo } from '../state/location.ts';
import { nowMs } from '../state/time.ts';
import { endOf, treeOf } from '../traces/span-tree.ts';
import { Action } from '../view/action.tsx';
import { Badge, Card, ErrorText, Facts, Loaded, Notice, type Tone } from '../view/elements.tsx';
import { duration, exactTime, time } from '../view/format.ts';
import { Table } from '../view/table.tsx';
import { Subject } from './decisions.tsx';
import { InputCard } from './item.tsx';
import { Lanes, type Stretch } from './lanes.tsx';
import { FIRST_ROWS, failuresColumn, type Work } from './queues.tsx';

type Saga = Work['sagas'][number];
type Journal = NonNullable<Result<'saga'>['saga']>;

export const SAGA_TONES: Readonly<Record<Saga['state'], Tone>> = {
	running: 'plain',
	waiting: 'plain',
	retrying: 'warn',
	compensating: 'warn',
	failed: 'bad',
	expected: 'plain',
	completed: 'good',
	rejected: 'warn',
	compensated: 'warn',
	terminated: 'bad',
};

const STEP_TONES: Readonly<Record<string, Tone>> = {
	failed: 'bad',
	done: 'good',
	begun: 'plain',
	waits: 'plain',
};

const lastedMs = (saga: Saga): number =>
	(saga.isOpen ? nowMs() : saga.changedAtMs) - saga.beganAtMs;

const reasonOf = ({ reason, stepError }: Saga) =>
	stepError && stepError !== reason ? `${reason}, after ${stepError}` : reason;

const stateOf = (saga: Saga) => (
	<Badge tone={SAGA_TONES[saga.state]}>
		{saga.state === 'rejected' ? `rejected: ${reasonOf(saga)}` : saga.state}
	</Badge>
);

const nameOf = (saga: Saga) => <Subject {...saga} kind="saga" name={saga.command || 'Not begun'} />;

export function SagaList({ sagas }: Work) {
	const note = (
		<>
			Failing ones first
			<a href={linkTo('work', { list: 'sagas' })}>Find sagas</a>
		</>
	);
	return (
		<Card title="Sagas" note={note}>
			<SagaTable rows={sagas} first={FIRST_ROWS} />
		</Card>
	);
}

export function SagaTable(table: { readonly rows: readonly Saga[]; readonly first?: number }) {
	return (
		<Table
			{...table}
			keyOf={({ service, id }) => `${service} ${id}`}
			empty="No saga matches."
			columns={[
				['Command, id and last error', nameOf],
				['State', stateOf],
				['Began', ({ beganAtMs }) => time(beganAtMs)],
				['Duration', (saga) => duration(lastedMs(saga)), lastedMs],
				failuresColumn,
			]}
		/>
	);
}

export function SagaView(saga: { readonly id: string; readonly service: string | undefined }) {
	return (
		<Loaded from={useQuery('saga', saga)}>
			{({ saga: found }) =>
				found ? (
					<WholeSaga {...found} />
				) : (
					<p class="card empty">No reachable process has this saga.</p>
				)
			}
		</Loaded>
	);
}

function WholeSaga(saga: Journal) {
	const { id, service, command, state, attempts, error, traceId, steps, wakeAtMs } = saga;
	const result = useQuery('trace', { traceId }).value;
	const trace = result?.trace;
	const attemptCount = trace ? attemptsOf(id, trace) : [];
	const isFailing = saga.isOpen && error !== '';
	return (
		<>
			<div class="subject">
				<h2>{command}</h2>
				<code class="quiet">{id}</code>
				{trace && (
					<a class="button" href={linkTo('traces', { id: traceId })}>
						Trace
					</a>
				)}
				{isFailing && (
					<Action
						label="Retry"
						question="Resume this saga now?"
						effect="It repeats the step that failed."
						command="decideSaga"
						input={{ service, id, action: 'retry' }}
					/>
				)}
				{saga.isOpen && state !== 'compensating' && state !== 'expected' && (
					<Action
						label="Compensate"
						isHarmful
						question="Compensate this saga?"
						effect="It compensates all its steps, the last one first."
						command="decideSaga"
						input={{ service, id, action: 'compensate' }}
					/>
				)}
				{saga.isOpen && state !== 'expected' && (
					<Action
						label="Terminate"
						isHarmful
						question="Terminate this saga?"
						effect="It ends without compensation: its completed steps stay in effect."
						command="decideSaga"
						input={{ service, id, action: 'terminate' }}
					/>
				)}
			</div>
			<Facts
				look="tiles"
				of={{
					State: state,
					Began: time(saga.beganAtMs),
					Duration: duration(lastedMs(saga)),
					'Next try in':
						isFailing && state !== 'failed' && wakeAtMs ? duration(wakeAtMs - nowMs()) : undefined,
					'Failures in a row': attempts,
				}}
			/>
			{saga.reason && (
				<Notice tone={state === 'terminated' ? 'bad' : 'warn'}>
					<b>
						{state === 'rejected' ? 'It ended with the declared error' : 'It does not complete:'}
					</b>{' '}
					{reasonOf(saga)}
				</Notice>
			)}
			{isFailing && (
				<Notice tone="bad">
					<b>
						{state === 'failed'
							? 'It waits for your decision after this error:'
							: 'It tries again after this error:'}
					</b>
					<ErrorText text={error} />
				</Notice>
			)}
			{result && attemptCount.length + steps.length > 0 && (
				<Card
					title="Steps by service"
					note={
						attemptCount.length > 0
							? 'A red tick is a failed attempt'
							: 'From the journal alone: its trace is not kept'
					}
				>
					<Lanes stretches={attemptCount.length > 0 ? attemptCount : entriesOf(saga)} />
				</Card>
			)}
			<InputCard {...saga.input} />
			<Card title="Journal">
				<Table
					rows={steps}
					keyOf={({ name }) => name}
					empty="No step has begun."
					columns={[
						['Step', ({ name }) => name],
						[
							'State',
							(step) => <Badge tone={STEP_TONES[step.state] ?? 'warn'}>{step.state}</Badge>,
						],
						['Written', ({ atMs }) => exactTime(atMs)],
					]}
				/>
			</Card>
		</>
	);
}

/** Each attempt of a step, in the lanes of the services that it called. */
function attemptsOf(id: string, trace: Trace): readonly Stretch[] {
	const attempts = treeOf(trace).filter(({ span }) => span.attributes['flotilla.saga.id'] === id);
	return attempts.flatMap(({ span, children }) => {
		const called = children
			.filter(
				(child) =>
					'rpc.method' in child.span.attributes && !('flotilla.job' in child.span.attributes),
			)
			.map((child) => String(child.span.attributes['rpc.service']).replace(/@.*/, ''));
		// Spans stored by earlier releases end in "undo".
		const done = / (compensate|undo)$/.test(span.name) ? 'compensation' : 'done';
		const look = span.outcome === 'ok' ? done : 'rejected';
		return [...new Set(called.length > 0 ? called : [span.service])].map(
			(service): Stretch => ({
				service,
				label: span.name.replace(/^step /, ''),
				time: [span.startMs, endOf(span)],
				look: span.failed ? 'failed' : look,
			}),
		);
	});
}

function entriesOf({ service, steps }: Journal): readonly Stretch[] {
	const looks: Readonly<Record<string, Stretch['look']>> = {
		done: 'done',
		rejected: 'rejected',
		compensated: 'compensation',
	};
	return steps.map(({ name, state, atMs }) => ({
		service,
		label: name,
		time: [atMs, state in looks ? atMs : nowMs()],
		look: looks[state] ?? 'waiting',
	}));
}

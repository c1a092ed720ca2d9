import { linkTo } from '../state/location.ts';
import { nowMs } from '../state/time.ts';
import { Action } from '../view/action.tsx';
import { Badge, Card, Named, ServiceName } from '../view/elements.tsx';
import { duration } from '../view/format.ts';
import { Table } from '../view/table.tsx';
import { BulkButton } from './bulk.tsx';
import { FIRST_ROWS, failureColumns, type Work } from './queues.tsx';

type Row = Work['failed'][number];

/** The effect of discarding, for the kinds that allow it. */
const DISCARD_EFFECTS: Partial<Record<Row['kind'], string>> = {
	event: 'The subscriber will never get this event. Later events with the same key continue.',
	job: 'The job will never run again.',
	connector: 'The message is deleted, and no event is emitted for it.',
};

export function FailedWork({ failed }: Work) {
	const note = (
		<>
			Failed: waits for you. Retrying: another attempt is scheduled
			{[...new Set(failed.map(({ kind }) => kind))].map((kind) => (
				<BulkButton
					key={kind}
					label={`Retry all ${kind}s`}
					list="work"
					action="retry"
					filter={{ kind }}
				/>
			))}
		</>
	);
	return (
		<Card title="Failed work" note={note}>
			<Table
				rows={failed}
				first={FIRST_ROWS}
				keyOf={({ service, shard, kind, id }) => `${service} ${shard} ${kind} ${id}`}
				columns={[
					['Kind', ({ kind }) => kind],
					['Name and id', nameAndId],
					['Service', ({ service, shard }) => <ServiceName name={service} shard={shard} />],
					['State', stateOf],
					...failureColumns,
					['Actions', actions],
				]}
			/>
		</Card>
	);
}

function nameAndId({ service, kind, name, id }: Row) {
	return (
		<Named id={id}>
			{kind === 'saga' ? <a href={linkTo('work', { id, service })}>{name}</a> : name}
		</Named>
	);
}

function stateOf({ state, nextAttemptAtMs = 0 }: Row) {
	const waitMs = nextAttemptAtMs - nowMs();
	return (
		<Badge tone={state === 'failed' ? 'bad' : 'warn'}>
			{waitMs > 0 ? `${state} in ${duration(waitMs)}` : state}
		</Badge>
	);
}

function actions({ service, shard, kind, id, name }: Row) {
	const isSchedule = kind === 'job' && id.startsWith('every/');
	const discardEffect = isSchedule ? undefined : DISCARD_EFFECTS[kind];
	return (
		<div class="actions">
			<Action
				label="Retry"
				question={`Retry ${name} now?`}
				effect={`${id} runs again, and its attempts are reset.`}
				command="decideWork"
				input={{ service, shard, kind, id, action: 'retry' }}
			/>
			{discardEffect && (
				<Action
					label="Discard"
					isHarmful
					question={`Discard ${id}?`}
					effect={discardEffect}
					command="decideWork"
					input={{ service, shard, kind, id, action: 'discard' }}
				/>
			)}
		</div>
	);
}

import type { ComponentChildren } from 'preact';
import type { WorkItem, WorkPlace } from '../../contract.ts';
import { linkTo } from '../state/location.ts';
import { Action } from '../view/action.tsx';
import { ErrorText } from '../view/elements.tsx';

/** The effect of discarding, for the kinds that allow it. */
const DISCARD_EFFECTS: Partial<Record<WorkPlace['kind'], string>> = {
	event: 'The subscriber will never get this event. Later events with the same key continue.',
	job: 'The job will never run again.',
	connector: 'The message is deleted, and no event is emitted for it.',
};

export const pageOf = ({ service, shard, kind, id }: WorkPlace): string =>
	linkTo('work', kind === 'saga' ? { id, service } : { kind, id, service, shard });

/** The first cell of a row of work. It takes the room that the others leave, because errors are long. */
export function Subject(
	work: WorkPlace & Pick<WorkItem, 'name' | 'error'> & { readonly children?: ComponentChildren },
) {
	return (
		<div class="work-subject">
			<a href={pageOf(work)}>{work.name}</a> <code class="quiet">{work.id}</code>
			{work.children}
			{work.error && <ErrorText text={work.error} />}
		</div>
	);
}

/** The buttons that retry and discard a piece of work. */
export function Decisions(work: WorkPlace & Pick<WorkItem, 'name' | 'state'>) {
	const { service, shard, kind, id, name, state } = work;
	const isSchedule = kind === 'job' && id.startsWith('every/');
	const discardEffect = isSchedule ? undefined : DISCARD_EFFECTS[kind];
	// `decideWork` knows only the jobs that have failed.
	const isWaiting = state === 'due' || state === 'delayed';
	const command = isWaiting ? 'decideJob' : 'decideWork';
	const place = { service, shard, id, ...(!isWaiting && { kind }) };
	return (
		<div class="actions">
			{state !== 'due' && (
				<Action
					label="Retry"
					question={`Run ${name} now?`}
					effect={`${id} runs without further waiting, and its attempts are reset.`}
					command={command}
					input={{ ...place, action: 'retry' }}
				/>
			)}
			{discardEffect && (
				<Action
					label="Discard"
					isHarmful
					question={`Discard ${id}?`}
					effect={discardEffect}
					command={command}
					input={{ ...place, action: 'discard' }}
				/>
			)}
		</div>
	);
}

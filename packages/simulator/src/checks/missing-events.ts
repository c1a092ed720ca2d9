import { bindingsOf } from '../recording/bindings.ts';
import type { Recording } from '../recording/recording.ts';
import { type Action, outermostOf } from '../recording/records.ts';
import type { RowHistory, StateWrite } from '../recording/row-histories.ts';
import { isStateColumn } from '../recording/values.ts';
import type { Endings } from './endings.ts';
import type { Suspicion } from './suspicion.ts';

/**
 * Finds a handler that changes the state of a row in silence, although another one announces the same change by an event
 * that is named after the state: `cancel` emits `bookingCancelled`, and the timeout that also cancels does not.
 *
 * @see Engler et al., Bugs as Deviant Behavior, SOSP 2001
 */
export function missingEvents({ runs, subscribers }: Recording, { rows }: Endings): Suspicion[] {
	// A saga may emit in a later step.
	const emitting = new Set(
		runs
			.filter(({ actions }) => actions.some(({ kind }) => kind === 'emit'))
			.map((run) => outermostOf(run).key),
	);
	const isSilent = ({ run, write }: StateWrite): boolean =>
		write.transaction.actions.length === 0 && !emitting.has(outermostOf(run).key);
	return rows.flatMap((ofTable) => {
		const transitions = ofTable.flatMap((row) =>
			row.changes.map((change, index) => ({
				change,
				from: row.changes[index - 1]?.state ?? beginningOf(row),
			})),
		);
		const alike = Map.groupBy(
			transitions.filter(({ change, from }) => from !== change.state),
			({ change, from }) => `${change.column} ${from} ${change.state}`,
		);
		return [...alike.values()].flatMap((same) => {
			const changes = same.map(({ change }) => change);
			const event = changes.flatMap(announcementsOf).find(({ target }) => subscribers.has(target));
			if (event === undefined) return [];
			return [...Map.groupBy(changes, ({ run }) => run.name).values()]
				.filter((own) => own.every((change) => isSilent(change) && !mirrors(change)))
				.map(([first]) => suspicionOf(first as StateWrite, event));
		});
	});
}

/** Equal for rows that began in the same state. It may be a literal or a default, so the whole insert counts. */
function beginningOf({ creation }: RowHistory): string {
	if (creation === undefined) return '';
	const { statement } = creation;
	const states = bindingsOf(statement).filter(({ column }) => isStateColumn(column));
	return [...statement.strings, ...states.map(({ value }) => value)].join();
}

function announcementsOf({ write, state }: StateWrite): readonly Action[] {
	return write.transaction.actions.filter(
		({ kind, target }) => kind === 'emit' && wordsOf(target).endsWith(wordsOf(state)),
	);
}

/** `orders@1/orderTimedOut` and `TIMED_OUT` both end in ` timed out`. */
function wordsOf(name: string): string {
	return ` ${name.replaceAll(/[\W_]+|(?<=[a-z])(?=[A-Z])/g, ' ').toLowerCase()}`;
}

/** A subscriber that copies a state would start a loop if it announced it again. */
function mirrors({ run }: StateWrite): boolean {
	return run.kind === 'subscriber';
}

function suspicionOf({ run, write, state }: StateWrite, event: Action): Suspicion {
	return {
		check: 'missing-event',
		name: `${run.kind === 'step' ? run.address : run.name} does not emit ${event.target}`,
		summary: `${run.name} gave a row of '${write.shape.target}' the state '${state}' without an event. ${event.run.name} emits one after the same change, and its subscribers may rely on it.`,
		lines: [
			{ role: 'changed', sites: [write.site, write.transaction.site], isOwn: true },
			{ role: 'elsewhere', sites: [event.site], isOwn: false },
		],
		remedy: 'Emit the event in the transaction that changes the state.',
		runs: [event.run, run],
		atMs: write.transaction.committedMs as number,
	};
}

import { assignSameValue } from '../recording/assignments.ts';
import type { Recording } from '../recording/recording.ts';
import { type RecordedStatement, writesByTable, writesOf } from '../recording/records.ts';
import { type StateWrite, statesByRow } from '../recording/row-states.ts';
import { isCalledOff, Releases } from './releases.ts';
import type { Suspicion } from './suspicion.ts';

/** A write that has called a row off. */
interface Ending {
	readonly change: StateWrite;
	/** The earlier states of its row. */
	readonly earlier: readonly StateWrite[];
	readonly released: readonly RecordedStatement[];
}

/**
 * Finds a way to call a row off that releases nothing, although another way from the same state always does: `cancel` frees
 * the seat of a booking, and `expire` forgets to.
 *
 * @see Engler et al., Bugs as Deviant Behavior, SOSP 2001
 */
export function missingReleases(recording: Recording): Suspicion[] {
	const releases = new Releases(recording);
	return writesByTable(recording.transactions).flatMap((writes) => {
		const endings = statesByRow(writes).flatMap((states) => endingsOf(states, releases));
		const ways = [...Map.groupBy(endings, ({ change }) => wayOf(change)).values()];
		const models = ways
			.filter((way) => way.every(({ released }) => released.length > 0))
			.map(([first]) => first as Ending);
		return ways.flatMap((way) => {
			const model = models.find((one) => way.every((ending) => deviates(ending, one, releases)));
			return model === undefined ? [] : suspicionOf(way[0] as Ending, model);
		});
	});
}

function endingsOf(states: readonly StateWrite[], releases: Releases): readonly Ending[] {
	return states.flatMap((change, index) => {
		const { from, to } = change;
		if (from === undefined || isCalledOff(from) || !isCalledOff(to)) return [];
		return { change, earlier: states.slice(0, index), released: releases.of(change) };
	});
}

function wayOf({ run, column, from, to }: StateWrite): string {
	return `${run.name} ${column} ${from} ${to}`;
}

function deviates(ending: Ending, model: Ending, releases: Releases): boolean {
	const { change, released } = ending;
	if (released.length > 0 || change.column !== model.change.column) return false;
	// A saga that gets a signal, or another server, may release it.
	if (change.run.actions.some(({ kind }) => kind === 'other' || kind === 'fetch')) return false;
	return (
		holdsAsMuch(ending, model, releases) &&
		!handsOver(change) &&
		!isReportOf(change, model.released) &&
		!releases.isTouchedBy(change, model.released) &&
		!releases.isMadeElsewhere(change, model.released)
	);
}

/** Whether a row is in the state of the model, or has come from there without using up what it held. */
function holdsAsMuch({ change, earlier }: Ending, model: Ending, releases: Releases): boolean {
	if (change.from === model.change.from) return true;
	const since = earlier.findLastIndex(({ from }) => from === model.change.from);
	return (
		since >= 0 &&
		change.run.actions.length === 0 &&
		!earlier.slice(since).some((one) => releases.isTouchedBy(one, model.released))
	);
}

/** Whether another row may have taken over, as the first of a waiting list does, or a booking that replaces this one. */
function handsOver({ write, column }: StateWrite): boolean {
	return writesOf(write.transaction).some(
		(other) => other.shape.target === write.shape.target && !assignSameValue(other, write, column),
	);
}

/** Whether the service that would release has caused the change, as by the event `outOfStock`. */
function isReportOf({ run }: StateWrite, released: readonly RecordedStatement[]): boolean {
	const sender = run.cause?.run.service;
	return (
		sender !== run.service && released.some(({ transaction }) => transaction.service === sender)
	);
}

function suspicionOf({ change }: Ending, model: Ending): Suspicion {
	const { run, write, from, to } = change;
	const other = model.change;
	const [release] = model.released as readonly [RecordedStatement];
	return {
		check: 'partial-effect',
		name: `suspected missing release in ${run.name}`,
		summary: `${run.name} changed a row of '${write.shape.target}' from '${from}' to '${to}', and nothing changed '${release.shape.target}'. That always happens when ${other.run.name} changes one from '${other.from}' to '${other.to}'.`,
		lines: [
			{ role: 'ended', sites: [write.site, write.transaction.site], isOwn: true },
			{ role: 'other way', sites: [other.write.site, other.write.transaction.site], isOwn: false },
			{ role: 'its release', sites: [release.site, release.transaction.site], isOwn: false },
		],
		remedy: 'Release what the row holds in every way that ends it, or emit the same event.',
		runs: [run, release.transaction.run ?? other.run],
		atMs: write.transaction.committedMs as number,
	};
}

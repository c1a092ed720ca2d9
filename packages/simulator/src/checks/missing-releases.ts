import { assignSameValue, returnedValue } from '../recording/assignments.ts';
import { identifiersIn, readBefore } from '../recording/identifiers.ts';
import { type HandlerRun, tableOf, writesOf } from '../recording/records.ts';
import type { RowHistory, StateWrite } from '../recording/row-histories.ts';
import { isCalledOff } from '../recording/values.ts';
import { type Ending, type Endings, followsFrom, writesTo } from './endings.ts';
import { isOfHold, lapses, type Movement, reverses } from './movements.ts';
import type { Suspicion } from './suspicion.ts';

/** After such a state, a failure has nothing to give back. */
const FULFILLED = /ship|dispatch|transit|deliver|complete|fulfil|redeem|used|return/i;

/** Names of columns. They are in lower case, so the words of one in camel case are joined. */
const OCCUPANCY = /^(?:num_?)?(?:taken|booked|occupied|enrolled|free|left)(?:_?count)?$/;
const PLACES = /seats|places|spots|slots/;
const MONEY = /amount|price|fee|cost|income|revenue|deposit|minor|cents/;

/**
 * Finds a way to call a row off that never releases what the row has acquired, although another way always does: `cancel`
 * frees the seat of a booking, and `expire` forgets to.
 *
 * @see Engler et al., Bugs as Deviant Behavior, SOSP 2001
 */
export function missingReleases(endings: Endings): Suspicion[] {
	return endings.rows.flatMap((rows) => {
		const all = rows.flatMap((row) => endings.of(row) ?? []);
		// One that releases something may keep money on purpose, but hardly a reservation or a seat.
		return [all, all.map(withOnlyHolds)].flatMap((some) => deviationsIn(some, rows, endings));
	});
}

function withOnlyHolds(ending: Ending): Ending {
	const { acquired, released } = ending;
	const isHeld = (one: Movement): boolean => isOfHold(one) || isOwedPlace(one, ending.change);
	const lasting = acquired.filter((one) => isHeld(one) && !lapses(one.write));
	return { ...ending, acquired: lasting, released: released.filter(isHeld) };
}

/** A row that expires may have used its place. */
function isOwedPlace({ resource }: Movement, { state }: StateWrite): boolean {
	return /cancel|withdrawn/i.test(state) && countsPlaces(resource);
}

/** Whether a column counts occupied or free places, as `seats_sold` or `num_booked` do. @param resource Its table and its name. */
function countsPlaces(resource: string): boolean {
	const column = resource.split(' ').at(-1) as string;
	return OCCUPANCY.test(column) || (PLACES.test(column) && !MONEY.test(column));
}

function deviationsIn(
	all: readonly Ending[],
	rows: readonly RowHistory[],
	endings: Endings,
): Suspicion[] {
	const holding = all.filter(({ acquired }) => acquired.length > 0);
	const ways = [...Map.groupBy(holding, wayOf).values()];
	const models = ways.filter((way) => way.every(({ released }) => released.length > 0));
	return models.flatMap(([first]) => {
		const model = first as Ending;
		return ways.flatMap((way) => {
			const suspects = way.filter((one) => isComparable(one, model));
			const [suspect] = suspects;
			if (suspect === undefined || !suspects.every((one) => keeps(one, model, endings))) return [];
			return isReleasedApart(rows, model, endings) ? [] : suspicionOf(suspect, model);
		});
	});
}

function wayOf({ change: { run, state }, from }: Ending): string {
	return `${run.name} ${from} ${state}`;
}

/** A late cancellation may keep a fee on purpose, but hardly a seat. It then usually still emits an event. */
function isComparable({ row, from, change, acquired }: Ending, model: Ending): boolean {
	if (change.column !== model.change.column) return false;
	const isUsedUp = row.changes.some(({ state }) => FULFILLED.test(state));
	const owed = acquired.filter((held) => model.released.some((one) => reverses(one, held)));
	const mayKeep = change.run.actions.length > 0 && !owed.some((one) => isOwedPlace(one, change));
	return owed.length > 0 && (from === model.from || !(isUsedUp || mayKeep));
}

/** Whether nothing in the life of a row has even tried to release it. */
function keeps({ row, change, released }: Ending, model: Ending, endings: Endings): boolean {
	if (released.length > 0 || leavesItToOthers(change) || hadEnded(change)) return false;
	// A failed payment may be retried.
	if (!isCalledOff((row.changes.at(-1) as StateWrite).state)) return false;
	const tables = model.released.map(({ write }) => tableOf(write));
	const hasTried = endings
		.writesIn(change.run.traceId)
		.some((write) => tables.includes(tableOf(write)) && followsFrom(write, change.run));
	return !hasTried && !endings.beside(writesTo(row)).some((one) => isReleaseOf(model, one));
}

function isReleaseOf({ released }: Ending, { resource, direction }: Movement): boolean {
	return released.some((one) => one.resource === resource && one.direction === direction);
}

/** To a saga that gets a signal, to another server, or to a row that takes over, such as the first of a waiting list. */
function leavesItToOthers({ run, write, column }: StateWrite): boolean {
	if (run.actions.some(({ kind }) => kind === 'other' || kind === 'fetch')) return true;
	return writesOf(write.transaction)
		.filter(({ shape }) => shape.target === write.shape.target)
		.some(
			(other) =>
				other.shape.verb === 'insert' ||
				(other.shape.assigned.includes(column) && !assignSameValue(other, write, column)),
		);
}

/** A history lacks the updates that do not name their rows. */
function hadEnded({ write, column }: StateWrite): boolean {
	const read = readBefore(write);
	return read !== undefined && isCalledOff(String(returnedValue(read, column)));
}

/** Whether the app also releases without changing the state of a row: in a schedule, or in a command for refunds. */
function isReleasedApart(rows: readonly RowHistory[], model: Ending, endings: Endings): boolean {
	const own = new Set(rows.flatMap(writesTo).flatMap((write) => endings.tracesOf(write)));
	const ids = new Set(rows.flatMap(({ keys }) => keys.map(({ value }) => value)));
	const table = model.change.write.shape.target as string;
	const isAboutRows = ({ write: { transaction } }: Movement): boolean =>
		isSchedule(transaction.run as HandlerRun) ||
		identifiersIn(transaction.run?.input).some((id) => ids.has(id)) ||
		transaction.statements.some(({ shape }) => shape.tables.includes(table));
	return endings.traces
		.filter((traceId) => !own.has(traceId))
		.map((traceId) => endings.inTrace(traceId).filter(({ write }) => write.changes !== 0))
		.some((all) =>
			all.some(
				// A saga that has failed only undoes its own steps.
				(one) =>
					isReleaseOf(model, one) && isAboutRows(one) && !all.some((other) => reverses(one, other)),
			),
		);
}

function isSchedule({ kind, cause, principal, input }: HandlerRun): boolean {
	return kind === 'command' && !cause && !principal && identifiersIn(input).length === 0;
}

function suspicionOf(
	{ change: { run, write, state }, acquired }: Ending,
	model: Ending,
): Suspicion {
	const held = acquired.find((one) =>
		model.released.some((other) => reverses(one, other)),
	) as Movement;
	const { write: release } = model.released.find((one) => reverses(one, held)) as Movement;
	return {
		check: 'partial-effect',
		name: `suspected missing release in ${run.name}`,
		summary: `${run.name} set a row of '${write.shape.target}' to '${state}', but did not release what it holds in '${release.shape.target}'. ${model.change.run.name} does when it sets a row to '${model.change.state}'.`,
		lines: [
			{ role: 'acquired', sites: [held.write.site, held.write.transaction.site], isOwn: false },
			{ role: 'ended', sites: [write.site, write.transaction.site], isOwn: true },
			{ role: 'not run', sites: [release.site, release.transaction.site], isOwn: false },
		],
		remedy: 'Release it in every handler that ends the row, or emit the same event.',
		runs: [run, held.write.transaction.run as HandlerRun],
		atMs: write.transaction.committedMs as number,
	};
}

import { assignedValue } from '../recording/assignments.ts';
import { identifiersIn, identifiersOf } from '../recording/identifiers.ts';
import type { Recording } from '../recording/recording.ts';
import {
	type HandlerRun,
	isWriteOfApp,
	outermostOf,
	type RecordedStatement,
	tableOf,
	writesOf,
} from '../recording/records.ts';
import type { StateWrite } from '../recording/row-states.ts';
import { countersOf, movesOf } from './counters.ts';

const CALLED_OFF =
	/^(?:cancell?ed|void(?:ed)?|revoked|withdrawn|aborted|abandoned|dropped|rejected|declined|denied|failed|expired|lapsed|timed[_ -]?out)$/i;

const FREE = /^(?:free|available|open|vacant|idle|released|refunded)$/i;
const HOLDS = /(?:^|_)(?:hold|reservation|lock|lease|allocation)(?:s?$|_?id$)/i;
/** Such as `cancelled_orders`, which counts one way to end. */
const STATISTIC = /cancel|void|revo[kc]|withdraw|abort|reject|declin|denied|fail|expir|strike/;

/** Whether a state says that something has ended without taking place. */
export function isCalledOff(state: string): boolean {
	return CALLED_OFF.test(state);
}

/** Finds the writes that give back what a row has held, such as the stock of an order, in any service. */
export class Releases {
	readonly #runs: readonly HandlerRun[];
	readonly #byTrace: ReadonlyMap<string, readonly HandlerRun[]>;

	constructor({ runs }: Recording) {
		this.#runs = runs;
		this.#byTrace = Map.groupBy(runs, ({ traceId }) => traceId);
	}

	/** The writes to other tables that accompany a change of state, and that move a counter or free a row. */
	of(change: StateWrite): readonly RecordedStatement[] {
		return withEffects(outermostOf(change.run))
			.filter(({ kind, startMs }) => kind !== 'step' || startMs >= change.run.startMs)
			.flatMap(({ transactions }) => transactions.flatMap(writesOf))
			.filter((write) => tableOf(write) !== tableOf(change.write) && isRelease(write));
	}

	/** Whether the trace of a change has tried to write to a table of some releases, from its own call or event on. */
	isTouchedBy({ run }: StateWrite, releases: readonly RecordedStatement[]): boolean {
		const { startMs } = originOf(run);
		return (this.#byTrace.get(run.traceId) ?? []).some(
			(other) => (other.startMs >= startMs || run.kind === 'step') && touches(other, releases),
		);
	}

	/** Whether any handler has made such a release for a row, as the timeout of a hold does. */
	isMadeElsewhere({ keys, write }: StateWrite, releases: readonly RecordedStatement[]): boolean {
		const { statements, committedMs = 0 } = write.transaction;
		const ids = new Set([...keys, ...statements.flatMap(referencesIn)]);
		const writers = this.#runs.filter((run) => touches(run, releases));
		const related = writers.filter((run) => namesAny(run, ids));
		// The first one has acquired it, perhaps by the same statement with another sign.
		const isEarlyRelease = (run: HandlerRun): boolean =>
			run.key !== related[0]?.key && (run.cause?.kind === 'enqueue' || repeats(run, releases));
		return (
			writers.some(isSweep) ||
			related.some((run) => run.startMs > committedMs || isEarlyRelease(run))
		);
	}
}

function isRelease(write: RecordedStatement): boolean {
	const { verb, target = '', assigned } = write.shape;
	if (verb === 'delete') return HOLDS.test(target);
	if (assigned.every((column) => STATISTIC.test(column))) return false;
	if (countersOf(write).length > 0 || movesOf(write).length > 0) return true;
	return assigned.some((column) => FREE.test(String(assignedValue(write, column))));
}

/** The ids of holds that a row refers to. */
function referencesIn({ rows = [] }: RecordedStatement): readonly string[] {
	return rows
		.flatMap(Object.entries)
		.flatMap(([column, value]) => (HOLDS.test(column) ? identifiersIn(value, column) : []));
}

/** A schedule may release many rows without naming them. */
function isSweep({ kind, cause, principal, input }: HandlerRun): boolean {
	return kind === 'command' && !cause && !principal && identifiersIn(input).length === 0;
}

function withEffects(run: HandlerRun): readonly HandlerRun[] {
	return [run, ...run.actions.flatMap(({ effects }) => effects.flatMap(withEffects))];
}

/** The call of a client, or the job, that has led to a run. */
function originOf(run: HandlerRun): HandlerRun {
	return run.cause === undefined || run.cause.kind === 'enqueue' ? run : originOf(run.cause.run);
}

function statementsOf({ transactions }: HandlerRun): readonly RecordedStatement[] {
	return transactions.flatMap(({ statements }) => statements);
}

function namesAny(run: HandlerRun, ids: ReadonlySet<string>): boolean {
	const named = [...identifiersIn(run.input), ...statementsOf(run).flatMap(identifiersOf)];
	return named.some((id) => ids.has(id));
}

function repeats(run: HandlerRun, releases: readonly RecordedStatement[]): boolean {
	const texts = statementsOf(run).map(({ shape }) => shape.text);
	return releases.every(({ shape }) => texts.includes(shape.text));
}

function touches(run: HandlerRun, releases: readonly RecordedStatement[]): boolean {
	const tables = releases.map(tableOf);
	return statementsOf(run).some((one) => isWriteOfApp(one) && tables.includes(tableOf(one)));
}

import { assignedValue } from '../recording/assignments.ts';
import type { Recording } from '../recording/recording.ts';
import {
	type Action,
	COMPENSATED,
	callersOf,
	type HandlerRun,
	hasSucceeded,
	type RecordedStatement,
	writesOf,
} from '../recording/records.ts';
import { type RecordedSaga, sagasOf } from '../recording/sagas.ts';
import { isTimeOfChange } from '../recording/sql-shape.ts';
import { isCalledOff, isQuantity, isState, scalarsIn } from '../recording/values.ts';
import { isHeld, lapses } from './movements.ts';
import type { Suspicion } from './suspicion.ts';

/** The first write of a step, or of a command that it has called. */
interface StepWrite {
	readonly step: Action;
	readonly writer: HandlerRun;
	readonly write: RecordedStatement;
}

/** Finds sagas that end unsuccessfully without throwing, and leave the effect of a step. `partialEffects` has those that throw. */
export function abandonedSteps(recording: Recording): Suspicion[] {
	const byName = Map.groupBy(sagasOf(recording), ({ last }) => last.name);
	return [...byName.values()].flatMap((sagas) => {
		const successful = sagas.filter((one) => hasSucceeded(one.last) && !failureOf(one));
		const successes = successful.map(outcomeOf);
		const usual = new Set(successful.flatMap(({ family }) => family.map(({ name }) => name)));
		// A successful saga may cancel something too, or decline the other offers.
		const shortOfSuccess = sagas.filter((one) => {
			const outcome = outcomeOf(one);
			return successes.some((success) => !success.isSubsetOf(outcome));
		});
		return [
			...sagas.flatMap(afterCancellation),
			...shortOfSuccess.flatMap((one) => afterReturn(one, usual)),
		];
	});
}

/**
 * Compensations run only when a saga throws.
 *
 * @param usual The names of the runs of successful sagas. Others react to the failure, as by locking a card.
 */
function afterReturn(saga: RecordedSaga, usual: ReadonlySet<string>): Suspicion[] {
	const { last } = saga;
	const state = hasSucceeded(last) && failureOf(saga);
	const ending = lastStepOf(saga);
	if (!state) return [];
	return remainingWritesOf(saga)
		.filter(
			({ step, writer }) =>
				step.options === COMPENSATED || (usual.has(writer.name) && reservesIndefinitely(writer)),
		)
		.filter(({ step }) => step !== ending?.cause)
		.map((left) => ({
			check: 'partial-effect',
			name: `${last.name} gives up without compensating`,
			summary: `${last.name} ended as '${state}', but returned normally, so no compensation ran. ${remainsText(left)}`,
			lines: [...linesOf(left), { role: 'last step', sites: [ending?.cause?.site], isOwn: true }],
			remedy:
				left.step.options === COMPENSATED
					? 'Throw a declared error instead of returning, or undo the step in another one.'
					: 'Undo the step in another one, or give it a compensation and throw a declared error.',
			runs: [left.writer, last],
			atMs: last.end?.atMs as number,
		}));
}

/** Whether a step without a compensation has reserved a row, and neither a job nor a deadline ends that. */
function reservesIndefinitely(writer: HandlerRun): boolean {
	if (writer.actions.some(({ kind }) => kind === 'enqueue')) return false;
	return writer.transactions.flatMap(writesOf).some((write) => {
		const states = write.shape.assigned.map((column) => assignedValue(write, column));
		// A hold may also lapse some time after its beginning.
		const notesTime = write.shape.assigned.some(
			(column) => /(?:_at|_ms|since|time)$/.test(column) && !isTimeOfChange(column),
		);
		return states.some(isHeld) && !lapses(write) && !notesTime;
	});
}

/** A cancellation has undone the steps before one that has moved an amount. A step without an amount may only be a notification. */
function afterCancellation(saga: RecordedSaga): Suspicion[] {
	const { last, cancellation, family } = saga;
	const compensated = family.find(({ cause }) => cause?.options === COMPENSATED);
	if (cancellation === undefined || compensated === undefined) return [];
	const remaining = remainingWritesOf(saga).filter(
		({ step, writer }) =>
			step.options !== COMPENSATED &&
			writer.startMs > compensated.startMs &&
			scalarsIn(writer.input).some(isQuantity),
	);
	return remaining.map((left) => ({
		check: 'partial-effect',
		name: `suspected missing compensation in ${last.name}`,
		summary: `${cancellation.run.name} cancelled ${last.name}, which compensated only some of its steps. ${remainsText(left)}`,
		lines: [...linesOf(left), { role: 'cancelled', sites: [cancellation.site], isOwn: true }],
		remedy:
			'Give the step a compensation, or do not cancel the saga once that step may have begun.',
		runs: [left.writer, cancellation.run],
		atMs: Math.max(cancellation.atMs, last.startMs),
	}));
}

function failureOf(saga: RecordedSaga): string | undefined {
	return outcomeOf(saga).values().find(isCalledOff);
}

/** The last step of a saga, and the states that it has set or returned. */
function outcomeOf(saga: RecordedSaga): ReadonlySet<string> {
	const { end } = saga.last;
	const result = end !== undefined && 'result' in end ? end.result : undefined;
	const writes = lastStepOf(saga)?.transactions.flatMap(writesOf) ?? [];
	const states = [
		...(result instanceof Object
			? [Reflect.get(result, 'status'), Reflect.get(result, 'state')]
			: [result]),
		...writes.flatMap((write) =>
			write.shape.assigned.map((column) => assignedValue(write, column)),
		),
	];
	const words = states.filter((state) => typeof state === 'string').filter(isState);
	return new Set([lastStepOf(saga)?.name ?? '', ...words]);
}

function lastStepOf({ family }: RecordedSaga): HandlerRun | undefined {
	return family.findLast(({ kind }) => kind === 'step');
}

/** The writes of steps to tables that no later work of the saga, or of those who have signalled it, has even read. */
function remainingWritesOf({ family, related }: RecordedSaga): StepWrite[] {
	return family.flatMap((writer) => {
		const writes = writer.transactions.flatMap(writesOf);
		const [write] = writes;
		const step = callersOf(writer).at(-2)?.cause;
		if (write === undefined || step === undefined) return [];
		const tables = writes.map(({ shape }) => shape.target);
		const mayBeUndone = related
			.filter(
				({ key, service, startMs }) =>
					key !== writer.key && service === writer.service && startMs > writer.startMs,
			)
			.flatMap(({ transactions }) => transactions.flatMap(({ statements }) => statements))
			.some(({ shape }) => shape.tables.some((table) => tables.includes(table)));
		return mayBeUndone ? [] : { step, writer, write };
	});
}

function remainsText({ writer, write }: StepWrite): string {
	return `${writer.name} had written '${write.shape.target}', and nothing undid that.`;
}

function linesOf({ step, write }: StepWrite): Suspicion['lines'] {
	return [
		{ role: 'step', sites: [step.site], isOwn: true },
		{ role: 'written', sites: [write.site, write.transaction.site], isOwn: false },
	];
}

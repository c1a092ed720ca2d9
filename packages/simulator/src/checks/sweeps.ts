import type { SqlRow } from 'flotilla/engine';
import { parametersOf } from '../recording/identifiers.ts';
import type { HandlerRun, RecordedStatement } from '../recording/records.ts';
import { timeOf } from '../recording/stored-times.ts';
import { scalarsIn } from '../recording/values.ts';
import { identifiersIn } from '../recording/word-lists.ts';

/** A query of a command, and what the command has written after it. */
interface Pass {
	readonly read: RecordedStatement;
	readonly result: readonly SqlRow[];
	readonly writes: readonly RecordedStatement[];
}

/** Whether a command only works through the rows that have become due. Its input is at most the size of its batch. */
export function isSweep({ input }: HandlerRun, { read, result, writes }: Pass): boolean {
	const { shape, statement } = read;
	const batchSize = shape.text.endsWith(' limit ?') ? statement.values.at(-1) : undefined;
	if (scalarsIn(input).some((one) => one !== batchSize)) return false;
	const hasDeadline =
		/<=? ?\?|\? ?>/.test(shape.condition) && statement.values.some((one) => timeOf(one) > 0);
	const found = identifiersIn(result);
	const isOfFoundRow = (write: RecordedStatement): boolean =>
		parametersOf(write).some((one) => found.includes(one));
	return hasDeadline && writes.length > 0 && writes.every(isOfFoundRow);
}

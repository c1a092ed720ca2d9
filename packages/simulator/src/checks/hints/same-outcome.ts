import { textOf } from '../../recording/recording.ts';
import type { HandlerRun, RecordedStatement } from '../../recording/records.ts';
import { isState, scalarsIn } from '../../recording/values.ts';

/** A conditional write, and the run of its handler. */
export interface Attempt {
	readonly run: HandlerRun;
	readonly write: RecordedStatement;
}

/**
 * Whether a run has acted and responded like others with the same statement. Each field of its response must repeat the
 * same parameter of that statement as theirs, or else be equal in all of them.
 */
export function hasSameOutcome(attempt: Attempt, others: readonly Attempt[]): boolean {
	const path = pathOf(attempt);
	const alike = others.filter((other) => pathOf(other) === path);
	if (alike.length === 0) return false;
	return scalarsIn(resultOf(attempt)).every((value, field) => {
		const theirs = alike.map((other) => scalarsIn(resultOf(other))[field]);
		const expected = attempt.write.statement.values.filter((_, place) =>
			alike.every(({ write }, index) => write.statement.values[place] === theirs[index]),
		);
		return (expected.length > 0 ? expected : theirs).every((one) => one === value);
	});
}

function resultOf({ run: { end } }: Attempt): unknown {
	return end !== undefined && 'result' in end ? end.result : undefined;
}

/** The other statements and the actions of a run with their states, and the fields of its response. */
function pathOf(attempt: Attempt): string {
	const { run, write } = attempt;
	const statesIn = (value: unknown) => scalarsIn(value).filter((one) => isState(one) || one === 0);
	const result = resultOf(attempt);
	return textOf([
		run.transactions
			.flatMap(({ statements }) => statements)
			.filter((one) => one !== write && !one.shape.isPlatform)
			.map(({ shape, statement }) => [shape.text, statesIn(statement.values)]),
		run.actions.map(({ target, input }) => [target, statesIn(input)]),
		[scalarsIn(result).length, textOf(result).match(/"\w+":/g)],
	]);
}

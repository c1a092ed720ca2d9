import { type Failure, framesOf } from '../kernel/assertions.ts';
import type { Sources } from '../recording/sources.ts';
import type { Clues } from './causes.ts';

/** The error of a statement has the stack of the engine. Replaces that in a crash by the line of the statement. */
export function withRejectedStatement(
	failure: Failure,
	clues: Pick<Clues, 'runs' | 'transactions'> | undefined,
	sources: Sources,
): Failure {
	const { runs = [], transactions = [] } = clues ?? {};
	const rejected = [...runs.flatMap((run) => run.transactions), ...transactions]
		.flatMap(({ statements }) => statements)
		.find(({ error }) => framesOf(error) !== '' && failure.message.endsWith(framesOf(error)));
	const source = rejected && sources.locate(rejected.site, rejected.transaction.site);
	if (rejected === undefined || source === undefined) return failure;
	const head = failure.message.slice(0, -framesOf(rejected.error).length);
	return { ...failure, message: `${head}\n  rejected  ${source.place}  ${source.code}` };
}

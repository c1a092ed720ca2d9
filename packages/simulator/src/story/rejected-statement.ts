import { type Failure, framesOf } from '../kernel/assertions.ts';
import { linesOf } from '../recording/call-site.ts';
import type { HandlerRun } from '../recording/records.ts';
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
	if (rejected === undefined || source === undefined)
		return withoutPlatformStack(failure, runs[0], sources);
	const head = failure.message.slice(0, -framesOf(rejected.error).length);
	return { ...failure, message: `${head}\n  rejected  ${source.place}  ${source.code}` };
}

/** Errors with which the platform rejects the rows or the output of a handler. */
const REJECTION = / threw FLOTILLA_(?:OUTPUT_INVALID|ROW_\w+)$/;

/** Their stack may have no line of the app. The last statement of the handler is then the nearest one. */
function withoutPlatformStack(
	failure: Failure,
	run: HandlerRun | undefined,
	sources: Sources,
): Failure {
	const { name, message } = failure;
	if (!REJECTION.test(name) || linesOf({ stack: message }).length > 0) return failure;
	const last = run?.transactions
		.flatMap(({ statements }) => statements)
		.findLast(({ shape }) => !shape.isPlatform);
	const source = last && sources.locate(last.site, last.transaction.site);
	const head = message.replaceAll(/\n +at .*/g, '');
	return {
		...failure,
		message: source ? `${head}\n  after  ${source.place}  ${source.code}` : head,
	};
}

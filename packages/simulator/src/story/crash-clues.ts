import { isFlotillaError } from 'flotilla';
import type { Failure } from '../kernel/assertions.ts';
import type { Recording } from '../recording/recording.ts';
import { type HandlerRun, hasEffect } from '../recording/records.ts';
import type { Sources } from '../recording/sources.ts';
import { identifiersIn } from './word-lists.ts';

/** Returns the identifiers of the row that a handler could not decode; none for another error. */
export function invalidRowOf({ transactions }: HandlerRun, error: unknown): readonly string[] {
	if (!isFlotillaError(error, 'FLOTILLA_ROW_INVALID')) return [];
	const { rowIndex } = error.details;
	if (typeof rowIndex !== 'number') return [];
	// Several queries may have been in flight. The message has the columns of the right one.
	const row = transactions
		.flatMap(({ statements }) => statements)
		.flatMap(({ rows = [] }) => rows.slice(rowIndex, rowIndex + 1))
		.findLast((one) => error.message.includes(`(columns: ${Object.keys(one).join(', ')})`));
	return identifiersIn(row);
}

/**
 * Names the option `idempotent` if a crash has happened because of it. The remedy of a violated constraint would
 * otherwise only hide the repetition.
 */
export function withIdempotentOption(
	failure: Failure,
	run: HandlerRun | undefined,
	{ recording, sources }: { readonly recording: Recording; readonly sources: Sources },
): Failure {
	if (run?.operation?.idempotent !== true || !failure.name.endsWith('_CONSTRAINT')) return failure;
	const attempts = recording.runs.filter(({ key }) => key === run.key);
	if (!attempts.some(({ transactions }) => transactions.some(hasEffect))) return failure;
	const sites = run.transactions.map(({ site }) => site);
	const line = sources.findOption({ address: run.address, name: 'idempotent' }, sites);
	const { place, code } = (line && sources.locationOf(line)) ?? {};
	const message = [
		failure.message,
		'It ran twice for the same key, because it is declared `idempotent`. Remove that option, so that the platform recognises retries.',
		...(place === undefined ? [] : [`  declared  ${place}  ${code}`]),
	].join('\n');
	return { ...failure, message };
}

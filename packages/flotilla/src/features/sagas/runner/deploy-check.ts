import { lastingAddress } from '../../../context/identity.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Database } from '../../../host/database.ts';
import { sagaLimits } from '../limits.ts';
import type { CodeVersions } from '../store/code-versions.ts';
import { readOpenSagas, sample } from '../store/sample.ts';
import { checkReplay, type ReplayCheckParts } from './replay-check.ts';

/** Sagas that an error or a log line names. */
const examplesMax = 5;

/**
 * Replays unfinished sagas before this version takes any over.
 *
 * A restart and a rollback must be able to start. So it only warns if this code has run here before, of journals that a newer
 * version has written, and of commands that other instances may have. It leaves out sagas that already wait for another version.
 *
 * @throws {FlotillaError} `FLOTILLA_SAGA_INCOMPATIBLE`
 */
export async function checkSagasAtStart(
	database: Database,
	parts: ReplayCheckParts & { readonly versions: Pick<CodeVersions, 'isKnown'> },
): Promise<void> {
	const { limits, log, commands } = parts;
	if (limits.sagaReplayChecks === 0) return;
	const ids = await database.snapshot((session) => sample(session, limits.sagaReplayChecks));
	const found = { incompatible: [] as string[], newer: [] as string[], unchecked: [] as string[] };
	for (let first = 0; first < ids.length; first += sagaLimits.takeoverBatchSize) {
		const batch = ids.slice(first, first + sagaLimits.takeoverBatchSize);
		const sagas = await database.snapshot((session) => readOpenSagas(session, batch));
		const checks = sagas.map(async (stored) => {
			const { id, operation } = stored.saga;
			if (database.kind !== 'embedded' && !commands.has(lastingAddress(operation))) return;
			const result = await checkReplay(stored, parts);
			if ('problem' in result) found[result.verdict].push(`${operation} ${id}: ${result.problem}`);
		});
		await Promise.all(checks);
		if (found.incompatible.length > 0) {
			if (await parts.versions.isKnown()) break;
			const error = rejected(database.name, found.incompatible);
			// A simulated rollout would otherwise repeat the start until these sagas have ended.
			parts.host.onHandlerError?.(`the start of '${database.name}'`, error);
			throw error;
		}
		// Each further batch could wait for the same timeout.
		if (found.unchecked.length >= sagaLimits.takeoverBatchSize) break;
	}
	const warn = (message: string, sagas: readonly string[]): void => {
		if (sagas.length > 0) log.warn(message, { sagas: sagas.length, example: sagas[0] });
	};
	warn('sagas wait for a version that can continue them', found.incompatible);
	warn('sagas wait for the newer version that has run them', found.newer);
	warn('sagas could not be checked against this version', found.unchecked);
}

function rejected(service: string, problems: readonly string[]): FlotillaError {
	const examples = problems.slice(0, examplesMax).map((problem) => `\n  ${problem}.`);
	const message =
		`The service '${service}' did not start, because this version cannot continue its unfinished sagas:${examples.join('')}\n` +
		"No saga was changed. To start anyway, set the limit 'sagaReplayChecks' to 0: such sagas then wait for a compatible version.";
	return new FlotillaError('FLOTILLA_SAGA_INCOMPATIBLE', message);
}

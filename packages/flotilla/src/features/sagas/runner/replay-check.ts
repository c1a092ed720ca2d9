import { lastingAddress } from '../../../context/identity.ts';
import { errorText } from '../../../errors/error-text.ts';
import { FlotillaError, isFlotillaError } from '../../../errors/flotilla-error.ts';
import type { ResultCipher } from '../../../work/result-cipher.ts';
import { decryptedEntries } from '../model/encrypted-journal.ts';
import { incompatibilityOf } from '../model/incompatibility.ts';
import type { StoredSaga } from '../model/stored-saga.ts';
import { dryRun } from './dry-run.ts';
import type { Attempts } from './handle.ts';
import { SagaCalls, type SagaCallsParts, type SagaCommand } from './step-calls.ts';

/** Whether a version of the code can continue a saga. */
export type ReplayVerdict =
	| { readonly verdict: 'compatible' }
	| {
			/**
			 * - `newer`: a later version has written the journal, so the saga waits for that one.
			 * - `unchecked`: the handler calls a service or reads outside of its steps, which a check cannot do.
			 */
			readonly verdict: 'incompatible' | 'newer' | 'unchecked';
			/** The rest of a sentence. */
			readonly problem: string;
	  };

export interface ReplayCheckParts extends Omit<SagaCallsParts, 'spans' | 'telemetry'> {
	/** The commands of the version, by lasting address. */
	readonly commands: ReadonlyMap<string, SagaCommand>;
	readonly attempts: Attempts;
	readonly cipher: ResultCipher;
}

/** Replays a journal against the code. No step runs, and no call or read leaves the handler. */
export async function checkReplay(
	{ saga, entries: stored }: StoredSaga,
	parts: ReplayCheckParts,
): Promise<ReplayVerdict> {
	const command = parts.commands.get(lastingAddress(saga.operation));
	if (command === undefined)
		return { verdict: 'incompatible', problem: 'this version does not have its command' };
	const { entries, unreadable } = decryptedEntries(stored, parts.cipher);
	if (unreadable !== undefined) return { verdict: 'incompatible', problem: unreadable.problem };
	const calls = new SagaCalls(saga, command, { ...parts, spans: { add: () => {} } });
	calls.abort(new FlotillaError('FLOTILLA_CANCELLED', 'A replay check calls and reads nothing.'));
	const ending = await dryRun({ saga, calls, entries }, parts);
	if (ending.type !== 'failed') return { verdict: 'compatible' };
	const found = incompatibilityOf(ending.error);
	if (isFlotillaError((ending.error as Error | undefined)?.cause, 'FLOTILLA_CANCELLED'))
		return { verdict: 'unchecked', problem: 'its code reads between its steps' };
	if (found === undefined) return { verdict: 'unchecked', problem: errorText(ending.error) };
	return { verdict: found.isNewer ? 'newer' : 'incompatible', problem: found.problem };
}

import { FlotillaError } from '../../../errors/flotilla-error.ts';
import { type Entry, Journal } from '../model/journal.ts';
import type { Ending } from '../model/saga.ts';
import type { StoredSaga } from '../model/stored-saga.ts';
import { Attempt, type AttemptParts } from './attempt.ts';
import type { Attempts } from './handle.ts';
import type { SagaCalls, SagaCallsParts } from './step-calls.ts';

interface DryRun {
	readonly saga: StoredSaga['saga'];
	/** No other run may use them. */
	readonly calls: SagaCalls;
	readonly entries: readonly Entry[];
	readonly probe?: AttemptParts['probe'];
}

type DryRunParts = Pick<SagaCallsParts, 'host' | 'limits'> & { readonly attempts: Attempts };

/** Runs the code of a saga through a journal. No step runs. */
export function dryRun(
	{ saga, calls, entries, probe }: DryRun,
	{ host, limits, attempts }: DryRunParts,
): Promise<Ending> {
	const journal = new Journal(entries, limits);
	const attempt = new Attempt({
		journal,
		clock: host.clock,
		limits,
		isCompensating: saga.rejection !== undefined,
		isDryRun: true,
		probe,
		dependsOn: noEffect,
		within: noEffect,
		effectsOf: noEffect,
		readWaitInputs: noEffect,
		skipped: noEffect,
		send: noEffect,
		compensateChild: noEffect,
		write: noEffect,
		transact: noEffect,
	});
	attempts.set(calls.call, { attempt, saga, journal });
	return attempt.run(() => calls.run());
}

/**
 * Whether the code needs the outcome of a wait to reach a step. It finds out by running the code without that outcome. Code
 * that fails then, as it does if it reads between its steps, proves nothing.
 */
export async function dependsOn(
	{ step, wait, ...run }: Omit<DryRun, 'probe'> & { readonly step: string; readonly wait: string },
	parts: DryRunParts,
): Promise<boolean> {
	const entries = run.entries.filter((entry) => entry.step !== wait);
	// The handler's own code before `saga` may call and read, as it does in each attempt.
	const onEnter = (): void =>
		run.calls.abort(new FlotillaError('FLOTILLA_CANCELLED', 'A dry run reads nothing.'));
	return (await dryRun({ ...run, entries, probe: { step, onEnter } }, parts)).type === 'replayed';
}

function noEffect(): never {
	throw new TypeError('A dry run has no effects.');
}

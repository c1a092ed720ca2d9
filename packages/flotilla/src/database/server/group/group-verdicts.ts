import { FlotillaError, isFlotillaError } from '../../../errors/flotilla-error.ts';
import { isConflict } from '../../session/retry-on-conflict.ts';
import { isRejection, type RunOutcome } from '../../session/session-run.ts';

/** How a function that has had no effect runs again. */
export type Rerun =
	/** As before: a neighbor has failed. */
	| 'again'
	/** Waiting for each of its statements, so that it sees their results and errors. */
	| 'cautious'
	/** As the first member of a group, which may then end with it. */
	| 'first'
	/** On its own connection, with the full timeout. */
	| 'alone'
	/** On another connection: the server had closed this one while it was idle. */
	| 'reconnect';

/** The outcome of a member of a group, or how it runs again. */
export type Verdict = RunOutcome<unknown> | Rerun;

/** The first request of a group that has failed. */
export interface Failure {
	readonly error: unknown;
	/** The index of the member whose statement it was; `undefined` for deferred rows and for COMMIT. */
	readonly member: number | undefined;
	/** Whether a function has continued as if the request, or one of its later ones, had succeeded. */
	readonly wasAssumed: boolean;
}

/** A group that has not committed, as far as this process knows. */
export interface FailedGroup {
	readonly failure: Failure;
	readonly members: number;
	/** Whether it had the short timeout. */
	readonly isShared: boolean;
	/** Whether it was sent behind another group, which may have cost it the connection. */
	readonly follows: boolean;
	readonly connection: 'open' | 'lost' | 'lost while idle';
}

/** One run of a member's function. */
export interface MemberResult {
	readonly index: number;
	readonly outcome: RunOutcome<unknown>;
	readonly isCautious: boolean;
	/** Whether its changes were rolled back before the group ended. */
	readonly isUndone: boolean;
}

/**
 * Decides about a member of a failed group. Its outcome counts only if it had no neighbors: it may rest on their changes.
 */
export function verdictAfterFailure(group: FailedGroup, member: MemberResult): Verdict {
	const { error } = group.failure;
	const { outcome } = member;
	if (isFlotillaError(error, 'FLOTILLA_COMMIT_UNKNOWN'))
		return member.isUndone ? 'again' : failed(error);
	if (isConflict(error)) return failed(error);
	if (group.connection === 'lost while idle') return 'reconnect';
	if (group.connection === 'lost' && (group.members > 1 || group.follows)) return 'alone';
	if (group.members === 1) {
		const verdict = verdictAfterOwnFailure(group.failure, {
			...group,
			isCautious: member.isCautious,
		});
		return verdict ?? (outcome.type === 'threw' ? { rejection: error, ...outcome } : failed(error));
	}
	const culprit = group.failure.member;
	if (culprit !== undefined && culprit !== member.index) return 'again';
	return isRejection(error) && (culprit !== undefined || group.failure.wasAssumed)
		? 'cautious'
		: 'alone';
}

/** Decides about a member whose own statement has failed; `undefined` if its outcome stands. */
export function verdictAfterOwnFailure(
	failure: Failure,
	{ isShared, isCautious }: { readonly isShared: boolean; readonly isCautious: boolean },
): Verdict | undefined {
	const { error, wasAssumed } = failure;
	if (isShared && mayComeFromSharing(failure)) return 'alone';
	if (!wasAssumed) return undefined;
	// The function may catch the error, and throw another one.
	return !isCautious && isRejection(error) ? 'cautious' : failed(error);
}

/** Any error may come from something that an earlier member has left in the transaction, and a timeout from the short one of a group. */
export function mayComeFromSharing({ error, member = 0 }: Failure): boolean {
	return member > 0 || (isFlotillaError(error) && error.details.isTimeout === true);
}

/** The outcome of a member that has committed, although this process could not decode one of its results. */
export function unusable(cause: unknown): RunOutcome<never> {
	const message = `A transaction was committed, but a response was unusable: ${(cause as Error).message}`;
	return failed(new FlotillaError('FLOTILLA_COMMIT_UNKNOWN', message, { cause }));
}

export function failed(error: unknown): RunOutcome<never> {
	return { type: 'threw', error, rejection: error };
}

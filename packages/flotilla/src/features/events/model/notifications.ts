// The messages that the instances of a service send each other through its database. Any of them may be lost.

import { formatLimits } from '../../../host/format-limits.ts';

/** Notifies the other instances that the readers may have changed. */
export const readersMessage = 'readers';

/** Notifies the other instances of a commit without an event, which may concern any live query. */
export const changedMessage = 'changed';

/** Encodes the ordering keys that a commit has changed for other instances, as a JSON array. An empty message stands for any key. */
export function commitMessageOf(keys: readonly string[]): string {
	const message = JSON.stringify(keys);
	return Buffer.byteLength(message) <= formatLimits.notificationBytes ? message : '';
}

/** Other features send their own messages over the same database. */
export function isCommitMessage(message: string): boolean {
	return message === '' || message.startsWith('[');
}

/** Returns `undefined` if any key may have changed. */
export function keysOf(commitMessage: string): readonly string[] | undefined {
	return commitMessage === '' ? undefined : JSON.parse(commitMessage);
}

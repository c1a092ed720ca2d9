// After a commit with events, an instance notifies the others of the changed ordering keys. The message is a JSON array.
// An empty message means that any key may have changed.

import { formatLimits } from '../../host/format-limits.ts';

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

import type { Action } from './records.ts';
import { isWatchable, watchFields } from './watch-fields.ts';

/** Keeps `unreadError` of a call or a step up to date. It sees the result before the handler does, and does not delay it. */
export function watchForUnreadError(action: Action | undefined, outcome: unknown): void {
	if (action === undefined || !(outcome instanceof Promise)) return;
	outcome.then(
		(result) => watch(action, result),
		() => {},
	);
}

function watch(action: Action, result: unknown): void {
	if (!isWatchable(result)) return;
	const { ok, error } = result as { readonly ok?: unknown; readonly error?: { code?: unknown } };
	if (ok !== false || typeof error?.code !== 'string') return;
	action.unreadError = error.code;
	watchFields(result, () => {
		action.unreadError = undefined;
	});
}

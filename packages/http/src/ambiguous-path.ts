/**
 * Finds what two servers may read differently in a request target: one would check the rules of a path, the other serve
 * another path. Returns the reason; `undefined` for a clear one.
 *
 * @param target A path with or without a query.
 */
export function ambiguityOf(target: string): string | undefined {
	if (/^(?:\/[\w-]+)+(?:\?|$)/.test(target)) return undefined;
	const path = target.split('?', 1)[0] ?? '';
	if (!path.startsWith('/')) return 'The request target is not a path.';
	if (/%2f|%5c|\\/i.test(path)) return 'The path has an encoded slash or a backslash.';
	// Some servers drop parameters first, so that `..;a` becomes `..`.
	if (/\/(?:\.|%2e){1,2}(?:;[^/]*)?(?:\/|$)/i.test(path)) {
		return "The path has a segment '.' or '..'.";
	}
	return path.includes('//') ? 'The path has an empty segment.' : undefined;
}

/**
 * Like `ambiguityOf`, for the path of an operation. Its fields may contain slashes, but no `..` between them: a handler
 * may put them into the name of a file, or into a URL.
 */
export function traversalOf(target: string): string | undefined {
	const hasDots = /^[^?]*(?:[/\\]|%2f|%5c)(?:\.|%2e){1,2}(?:[/\\?]|%2f|%5c|$)/i.test(target);
	return hasDots ? "The path has a segment '.' or '..'." : undefined;
}

import type { HttpOperation } from 'flotilla/internal';

/** The `ETag` of a value with a version; no header when it has none. */
export function entityTag(
	http: HttpOperation | undefined,
	value: unknown,
): Readonly<Record<string, string>> {
	const { versionField } = http ?? {};
	if (versionField === undefined) return {};
	const version = (value as Readonly<Record<string, unknown>> | undefined)?.[versionField];
	return typeof version === 'number' ? { etag: `"${version}"` } : {};
}

/** Whether `If-None-Match` contains the tag, by weak comparison (RFC 9110, section 13.1.2). */
export function namesTag(ifNoneMatch: string | undefined, etag: string): boolean {
	if (ifNoneMatch === undefined) return false;
	if (ifNoneMatch.trim() === '*') return true;
	return [...ifNoneMatch.matchAll(/(?:W\/)?("[^"]*")/g)].some(
		([, tag]) => tag === etag || `W/${tag}` === etag,
	);
}

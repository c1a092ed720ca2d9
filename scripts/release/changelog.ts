/** A changeset: a note for users, and how far it raises the version. */
export interface Change {
	readonly summary: string;
	readonly type: 'major' | 'minor' | 'patch';
}

/** A version whose notes were written by hand. */
const UNRELEASED = /^## \S+ \(unreleased\)$/m;
const ORDER: readonly Change['type'][] = ['major', 'minor', 'patch'];

export function hasUnreleasedNotes(changelog: string): boolean {
	return UNRELEASED.test(changelog);
}

/**
 * Returns the changelog with the section of a release. The largest changes come first.
 *
 * @param release.date As `2026-12-31`.
 */
export function withRelease(
	changelog: string,
	release: { readonly version: string; readonly date: string; readonly changes: readonly Change[] },
): string {
	const items = release.changes
		.toSorted((one, other) => ORDER.indexOf(one.type) - ORDER.indexOf(other.type))
		.map(({ summary }) => `- ${summary.trim().replaceAll(/\n(?=.)/g, '\n  ')}`);
	const heading = `## ${release.version} (${release.date})`;
	const section = items.length === 0 ? heading : `${heading}\n\n${items.join('\n')}`;
	return hasUnreleasedNotes(changelog)
		? changelog.replace(UNRELEASED, () => section)
		: changelog.replace(/^(?=## )/m, () => `${section}\n\n`);
}

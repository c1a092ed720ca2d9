import { globSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { publishedPackages } from '../pack/package-files.ts';
import { type Change, hasUnreleasedNotes, withRelease } from './changelog.ts';
import { outputOf, run } from './commands.ts';
import { removeNotices } from './unpublished.ts';

const CHANGESET = 'scripts/release/tools/node_modules/.bin/changeset';

/** The output of `changeset status`. */
interface Status {
	readonly changesets: readonly {
		readonly summary: string;
		readonly releases: readonly { readonly type: Change['type'] }[];
	}[];
}

export function versionOf(root: string): string {
	return JSON.parse(readFileSync(join(root, 'packages/flotilla/package.json'), 'utf8')).version;
}

/**
 * Commits and tags the next version, with its changelog and its frozen data. Does nothing if the commit is a release
 * already, so that an interrupted one can continue.
 *
 * @throws {Error} The commit is no release, and has no changeset.
 */
export function commitRelease(root: string): void {
	const changelog = readFileSync(join(root, 'CHANGELOG.md'), 'utf8');
	const changes = pendingChanges(root);
	if (changes.length === 0 && !hasUnreleasedNotes(changelog)) {
		const tag = `v${versionOf(root)}`;
		if (outputOf(root, 'git', 'tag', '--points-at', 'HEAD')?.split('\n').includes(tag)) return;
		throw new Error(
			`No changeset describes the commits since ${tag}, so nothing was released. Add one with npm run changeset.`,
		);
	}
	if (changes.length > 0) raiseVersions(root);
	const version = versionOf(root);
	// Changesets knows only the workspaces.
	run(root, 'npm', 'pkg', 'set', `version=${version}`);
	run(root, 'npm', 'install', '--package-lock-only', '--ignore-scripts', '--loglevel=error');
	const date = new Date().toISOString().slice(0, 10);
	writeFileSync(join(root, 'CHANGELOG.md'), withRelease(changelog, { version, date, changes }));
	removeNotices(root);
	const freeze = [process.execPath, 'tests/upgrades/released/freeze.ts', version];
	run(root, process.execPath, 'scripts/engines.mjs', 'postgres', '--', ...freeze);
	run(root, 'git', 'add', '--all');
	run(root, 'git', 'commit', '--quiet', '--message', `release: publish ${version}`);
	run(root, 'git', 'tag', '--annotate', `v${version}`, '--message', version);
}

/** Changesets would take the new version of a pinned peer for a breaking change, and turn every release into a major one. */
function raiseVersions(root: string): void {
	setOwnPeers(root, '*');
	run(root, CHANGESET, 'version');
	setOwnPeers(root, versionOf(root));
}

function setOwnPeers(root: string, range: string): void {
	for (const { directory } of publishedPackages(root)) {
		const file = join(directory, 'package.json');
		const text = readFileSync(file, 'utf8').replace(/"peerDependencies": \{[^}]*\}/, (peers) =>
			peers.replaceAll(/(?<="(?:flotilla|@flotilla\/[^"]+)": ")[^"]+/g, range),
		);
		writeFileSync(file, text);
	}
}

function pendingChanges(root: string): readonly Change[] {
	if (globSync('.changeset/*.md', { cwd: root }).length === 0) return [];
	using directory = mkdtempDisposableSync(join(tmpdir(), 'flotilla-release-'));
	const file = join(directory.path, 'status.json');
	run(root, CHANGESET, 'status', '--output', file);
	const { changesets }: Status = JSON.parse(readFileSync(file, 'utf8'));
	return changesets.map(({ summary, releases }) => ({
		summary,
		type: releases[0]?.type ?? 'patch',
	}));
}

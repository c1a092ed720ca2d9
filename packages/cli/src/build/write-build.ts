import {
	copyFileSync,
	existsSync,
	mkdirSync,
	mkdtempSync,
	readdirSync,
	readFileSync,
	renameSync,
	rmSync,
	symlinkSync,
	writeFileSync,
} from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { shownPath, UsageError } from '@flotilla/server/cli';
import type { Bundle } from './bundle.ts';
import { fillCompileCache } from './compile-cache.ts';
import type { CopiedFiles } from './copied-files.ts';
import { generatedFiles, manifestEntry } from './generated-files.ts';
import type { Inputs } from './inputs.ts';
import { pathBetween, placeOf } from './layout.ts';
import { BUNDLE, MANIFEST, type Manifest } from './runtime/manifest.ts';

interface Content extends Inputs {
	readonly bundled: Bundle;
	readonly copied: CopiedFiles;
}

/** @throws {UsageError} The directory has a file that no build wrote, such as the data of an app that ran there. */
export function requireReplaceable(out: string): void {
	if (!existsSync(out)) return;
	const manifest = join(out, MANIFEST);
	const written = new Set(
		existsSync(manifest) ? JSON.parse(readFileSync(manifest, 'utf8')).files : [],
	);
	const other = filesOf(out).find((file) => !written.has(file));
	if (other === undefined) return;
	throw new UsageError(
		`${shownPath(join(out, other))} is no part of a build, so nothing was built. Move it away, or name another directory with --out.`,
	);
}

/** Replaces the directory, once Node has accepted the new build. */
export function writeBuild(out: string, content: Content): void {
	mkdirSync(dirname(out), { recursive: true });
	const scratch = mkdtempSync(join(dirname(out), '.build-'));
	try {
		// Only its owner can read a temporary directory.
		const draft = join(scratch, 'draft');
		writeFiles(draft, content);
		fillCompileCache(draft);
		requireReplaceable(out);
		rmSync(out, { recursive: true, force: true });
		renameSync(draft, out);
	} finally {
		rmSync(scratch, { recursive: true });
	}
}

function writeFiles(out: string, { root, entries, bundled, copied }: Content): void {
	const prepared = (place: string): string => {
		mkdirSync(dirname(join(out, place)), { recursive: true });
		return join(out, place);
	};
	for (const path of copied.directories)
		mkdirSync(join(out, placeOf(root, path)), { recursive: true });
	for (const path of copied.files) copyFileSync(path, prepared(placeOf(root, path)));
	for (const [link, target] of bundled.packages.links) {
		const place = placeOf(root, link);
		if (link !== target) symlinkSync(pathBetween(place, placeOf(root, target)), prepared(place));
	}
	for (const [place, text] of generatedFiles(root, bundled)) writeFileSync(prepared(place), text);
	const manifest: Manifest = {
		entries: entries.map((file) => manifestEntry(root, bundled, file)),
		files: filesOf(out),
	};
	writeFileSync(join(out, MANIFEST), JSON.stringify(manifest));
}

/** Leaves out the bundle, whose cache changes. */
function filesOf(out: string, directory: string = out): readonly string[] {
	if (directory === join(out, BUNDLE)) return [];
	return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
		const path = join(directory, entry.name);
		return entry.isDirectory() ? filesOf(out, path) : relative(out, path);
	});
}

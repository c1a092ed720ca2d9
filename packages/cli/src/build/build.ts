import { join, resolve } from 'node:path';
import { printRows, shownPath, warn } from '@flotilla/server/cli';
import { bundle } from './bundle.ts';
import { copiedFiles } from './copied-files.ts';
import { inputsOf } from './inputs.ts';
import { LAUNCHER } from './layout.ts';
import { requireStartable } from './require-startable.ts';
import { requireReplaceable, writeBuild } from './write-build.ts';

export interface BuildOptions {
	readonly config?: string;
	readonly out?: string;
	readonly json?: boolean;
}

/**
 * Writes a copy of a project in which a bundle replaces the installed packages. The copy keeps relative paths, the lock of
 * contracts and the version of the code as they are.
 *
 * @throws {UsageError} Nothing was written.
 */
export async function build(path: string | undefined, options: BuildOptions): Promise<void> {
	const inputs = await inputsOf(path, { config: options.config });
	const { root, entries, pages } = inputs;
	const directory = resolve(options.out ?? join(root, '.build'));
	requireReplaceable(directory);
	const bundled = await bundle(root, entries);
	await requireStartable(path, { config: options.config });
	const needed = bundled.needs.flatMap((need) => (need.kind === 'file' ? resolve(need.path) : []));
	const copied = copiedFiles([root, ...entries, ...pages, ...needed], bundled.packages.directories);
	writeBuild(directory, { ...inputs, bundled, copied });

	for (const [file, reason] of copied.leftOut)
		warn(`The build lacks ${shownPath(file)}: ${reason}.`);
	const unbundled = [...bundled.packages.directories].map((one) => shownPath(one));
	const lines = [
		...unbundled.map((one) => `Copied ${one} instead of bundling it.`),
		`Built ${shownPath(directory)}. In it, the command flotilla is: node ${LAUNCHER}`,
	];
	printRows([{ directory, unbundled }], options.json, () => lines.join('\n'));
}

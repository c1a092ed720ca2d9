import { globSync, statSync, watch } from 'node:fs';
import { join, posix, relative, sep } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/** Saving a file, or switching branches, causes several events. */
const DEBOUNCE_MS = 100;

const GENERATED = /^(?:node_modules|dist|__pycache__|\..*)$/;
const SOURCE = /\.(?:tsx?|m?js|json|md|py|proto|sql|grit|html|css)$/;

/**
 * Watches the sources below `root`. `next()` resolves with the paths that have changed since the
 * previous call, as soon as there is one.
 */
export function changesIn(root) {
	const changed = new Set();
	let watchers = [];
	let wake = () => {};

	// Not `recursive`, which on Linux watches every file of node_modules too.
	const watchDirectory = (directory) =>
		watch(join(root, directory), (_, name) => {
			if (name === null || GENERATED.test(name)) return;
			const path = posix.join(directory, name);
			if (!SOURCE.test(name) && !isDirectory(join(root, path))) return;
			changed.add(path);
			wake();
		}).on('error', () => {});

	/** Picks up directories that were created or replaced. */
	function scan() {
		const previous = watchers;
		watchers = directoriesIn(root).flatMap((directory) => {
			try {
				return [watchDirectory(directory)];
			} catch (error) {
				if (error.code === 'ENOENT') return [];
				throw error;
			}
		});
		for (const watcher of previous) watcher.close();
	}

	scan();
	return {
		async next() {
			if (changed.size === 0) {
				await new Promise((resolve) => {
					wake = resolve;
				});
			}
			await sleep(DEBOUNCE_MS);
			scan();
			const paths = [...changed];
			changed.clear();
			return paths;
		},
	};
}

const isDirectory = (path) => statSync(path, { throwIfNoEntry: false })?.isDirectory();

function directoriesIn(root) {
	const exclude = ({ name }) => GENERATED.test(name);
	return globSync('**', { cwd: root, withFileTypes: true, exclude })
		.filter((entry) => entry.isDirectory())
		.map((entry) => relative(root, join(entry.parentPath, entry.name)).replaceAll(sep, '/'));
}

// A bug that uses a renamed function throws a TypeError. The simulator would find that, and the bug itself would go untested.
import assert from 'node:assert/strict';
import { sep } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { createFileSystemLayer } from 'typescript/fs';
import { API, type Snapshot } from 'typescript/sync';
import { bank } from './bank.ts';
import { replacementsOf } from './mutant.ts';

/** Checks one changed file after another, in one compiler and without writing them. */
class Checker {
	readonly #api = new API();
	/** The unchanged projects, by the path of their configuration. */
	readonly #originals = new Map<string, Snapshot>();

	errorsOf(url: string, source: string): readonly string[] {
		const path = fileURLToPath(url).replaceAll(sep, '/');
		const config = `${path.slice(0, path.lastIndexOf('/src/'))}/tsconfig.json`;
		const original = this.#originals.getOrInsertComputed(config, () =>
			this.#api.createSnapshot({ openProjects: [config] }),
		);
		using snapshot = original.update({
			fileSystem: createFileSystemLayer([[path, source]]),
			fileNotifications: { changed: [path] },
			ensurePrograms: true,
		});
		const project =
			snapshot.getConfiguredProject(config) ?? assert.fail(`${config} is not a project`);
		return project.program.getSemanticDiagnostics(path).map(({ text }) => text);
	}

	[Symbol.dispose](): void {
		this.#api.close();
	}
}

test('the compiler accepts every bug of the bank', () => {
	using checker = new Checker();
	const errors = bank.flatMap((mutant) =>
		[...replacementsOf(mutant)]
			.flatMap(([url, source]) => checker.errorsOf(url, source))
			.map((error) => `${mutant.name}: ${error}`),
	);
	assert.deepEqual(errors, []);
	const control = checker.errorsOf(import.meta.resolve('flotilla'), 'renamed();');
	assert.deepEqual(control, ["Cannot find name 'renamed'."], 'it sees the changed text');
});

// A bug that uses a renamed function throws a TypeError. The simulator would find that, and the bug itself would go untested.
import assert from 'node:assert/strict';
import { sep } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { API } from 'typescript/unstable/sync';
import { bank } from './bank.ts';
import { replacementsOf } from './mutant.ts';

/** Checks one changed file after another, in one compiler and without writing them. */
class Checker {
	#changed: { readonly path: string; readonly source: string } | undefined;
	readonly #api = new API({
		fs: { readFile: (path) => (path === this.#changed?.path ? this.#changed.source : undefined) },
	});

	errorsOf(url: string, source: string): readonly string[] {
		const path = fileURLToPath(url).replaceAll(sep, '/');
		const config = `${path.slice(0, path.lastIndexOf('/src/'))}/tsconfig.json`;
		const changed = [path, this.#changed?.path ?? path];
		this.#changed = { path, source };
		using snapshot = this.#api.updateSnapshot({ openProjects: [config], fileChanges: { changed } });
		const project = snapshot.getProject(config) ?? assert.fail(`${config} is not a project`);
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

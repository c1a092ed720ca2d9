import assert from 'node:assert/strict';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { explainLoadFailure } from './explain.ts';
import { compilerOptionsOf } from './tsconfig.ts';

function problemOf(tsconfig: unknown): string {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'tsconfig-'));
	writeFileSync(join(directory.path, 'tsconfig.json'), JSON.stringify(tsconfig, null, 1));
	try {
		compilerOptionsOf(pathToFileURL(join(directory.path, 'app.ts')).href);
		return 'none';
	} catch (error) {
		return explainLoadFailure(error);
	}
}

test('an option of the wrong type is rejected with its name and its line', () => {
	const cases: readonly (readonly [unknown, RegExp])[] = [
		[{ compilerOptions: { paths: { '@/*': './src/*' } } }, /tsconfig\.json:3.*'paths' must/s],
		[{ compilerOptions: { paths: { '@/*': [1] } } }, /tsconfig\.json:3.*'paths' must/s],
		[{ compilerOptions: { baseUrl: ['.'] } }, /tsconfig\.json:3.*'baseUrl' must/s],
		[{ extends: 1 }, /tsconfig\.json:2.*'extends' must/s],
		[{ references: ['./app'] }, /tsconfig\.json:2.*'references' must/s],
	];
	for (const [tsconfig, expected] of cases) assert.match(problemOf(tsconfig), expected);
});

test('null resets an option, as it does for the compiler', () => {
	assert.equal(problemOf({ compilerOptions: { paths: null, baseUrl: null } }), 'none');
	assert.equal(problemOf({ extends: null, references: null, compilerOptions: null }), 'none');
});

import assert from 'node:assert/strict';
import {
	chmodSync,
	chownSync,
	lchownSync,
	mkdtempDisposableSync,
	symlinkSync,
	writeFileSync,
} from 'node:fs';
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
		[{ include: 'src' }, /tsconfig\.json:2.*'include' must/s],
		[{ references: ['./app'] }, /tsconfig\.json:2.*'references' must/s],
	];
	for (const [tsconfig, expected] of cases) assert.match(problemOf(tsconfig), expected);
});

test('null resets an option, as it does for the compiler', () => {
	assert.equal(problemOf({ compilerOptions: { paths: null, baseUrl: null } }), 'none');
	assert.equal(problemOf({ extends: null, references: null, compilerOptions: null }), 'none');
});

test('a file of another user counts unless it is in a shared directory', {
	skip: process.getuid?.() !== 0 && 'only root can give a file away',
}, () => {
	const targetWith = (mode: number): string | undefined => {
		using directory = mkdtempDisposableSync(join(tmpdir(), 'tsconfig-'));
		const file = join(directory.path, 'tsconfig.json');
		writeFileSync(file, '{ "compilerOptions": { "target": "ES2021" } }');
		chownSync(file, 1000, 1000);
		chmodSync(directory.path, mode);
		return compilerOptionsOf(pathToFileURL(join(directory.path, 'app.ts')).href).target;
	};
	assert.deepEqual([0o755, 0o775, 0o1777].map(targetWith), ['ES2021', undefined, undefined]);
});

test("another user's link to a trusted file does not count in a shared directory", {
	skip: process.getuid?.() !== 0 && 'only root can give a file away',
}, () => {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'tsconfig-'));
	const link = join(directory.path, 'tsconfig.json');
	writeFileSync(join(directory.path, 'own.json'), '{ "compilerOptions": { "baseUrl": "." } }');
	symlinkSync('own.json', link);
	lchownSync(link, 1000, 1000);
	chmodSync(directory.path, 0o1777);
	assert.deepEqual(compilerOptionsOf(pathToFileURL(join(directory.path, 'app.ts')).href), {});
});

import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { codeVersionOf } from './code-version.ts';

test('the version of the code changes with any source file, but not with data or installed packages', async () => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'code-'));
	const after = async (path: string, text: string): Promise<string | undefined> => {
		await mkdir(dirname(join(directory.path, path)), { recursive: true });
		await writeFile(join(directory.path, path), text);
		return codeVersionOf(directory.path);
	};
	assert.equal(await after('notes.md', 'a'), undefined);
	const first = await after('src/sagas/checkout.ts', 'a');
	assert.equal(await after('.flotilla/cache.js', 'a'), first);
	assert.equal(await after('node_modules/zod/index.js', 'a'), first);
	assert.notEqual(await after('src/sagas/checkout.ts', 'b'), first);
});

import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { readSnapshot, writeSnapshot } from './file.ts';

test('a wrong path is named with its reason, and never called a damaged snapshot', async () => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'snapshot-'));
	const read = (path: string) => readSnapshot(path, () => {}).next();
	await assert.rejects(read(directory.path), /cannot be read: it is a directory/);
	const file = join(directory.path, 'file');
	await assert.rejects(read(file), /cannot be read: there is no such file/);
	await writeFile(file, 'text');
	await assert.rejects(read(file), /is no snapshot/);
	await assert.rejects(
		writeSnapshot(join(file, 'a.snapshot'), (async function* () {})()),
		/FLOTILLA_BACKUP_FAILED: The directory \S+ for the snapshot cannot be created: a file has that name/,
	);
	const taken = join(directory.path, 'taken');
	await mkdir(taken);
	await assert.rejects(
		writeSnapshot(taken, (async function* () {})()),
		/FLOTILLA_BACKUP_FAILED: The snapshot \S+ cannot be written: it is a directory/,
	);
});

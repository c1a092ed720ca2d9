import { globSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { checkKill, checkMemory } from './process-checks.ts';

test('kill -9 during an upload leaves no orphan, and the retries have one effect', async () => {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'flotilla-files-'));
	const dataDir = directory.path;
	await checkKill({ dataDir }, async () => globSync('bucket/*/*/*/*', { cwd: dataDir }).length);
});

test('a large file passes two processes in constant memory', async (t) => {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'flotilla-files-'));
	await checkMemory(t, { dataDir: join(directory.path, 'service') });
});

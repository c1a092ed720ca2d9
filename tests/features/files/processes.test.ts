import { globSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { checkKill, checkMemory } from './process-checks.ts';

// The tests on S3 kill a process in every run.
const skip = !process.env.FLOTILLA_FULL && 'runs with --full';

test('kill -9 during an upload leaves no orphan, and the retries have one effect', {
	skip,
}, async () => {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'flotilla-files-'));
	const dataDir = directory.path;
	await checkKill({ dataDir }, async () => globSync('bucket/*/*/*/*', { cwd: dataDir }).length);
});

test('a large file passes two processes in constant memory', { skip }, async (t) => {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'flotilla-files-'));
	await checkMemory(t, { dataDir: join(directory.path, 'service') });
});

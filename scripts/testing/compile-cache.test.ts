import assert from 'node:assert/strict';
import { existsSync, mkdtempDisposableSync, renameSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { emptyIfUnfit } from './compile-cache.mjs';

test('a compile cache is kept in its place, and emptied after a move', () => {
	using root = mkdtempDisposableSync(join(tmpdir(), 'flotilla-cache-'));
	const [before, after] = [join(root.path, 'before'), join(root.path, 'after')];
	emptyIfUnfit(before);
	writeFileSync(join(before, 'entry'), '');
	emptyIfUnfit(before);
	assert.ok(existsSync(join(before, 'entry')));

	renameSync(before, after);
	emptyIfUnfit(after);
	assert.ok(!existsSync(join(after, 'entry')));
});

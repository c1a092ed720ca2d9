import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { directory } from './index.ts';

/** The page and all that it names. Scripts that these load later are for those who use them. */
const MOST_BYTES = 26_000;

test('the whole page is smaller than most pictures', () => {
	const root = fileURLToPath(directory);
	const page = readFileSync(join(root, 'index.html'), 'utf8');
	const named = [...page.matchAll(/(?:src|href)="\.\/([^"]+)"/g)].map(([, file = '']) => file);
	const files = ['index.html', ...named];
	assert.ok(['js', 'css', 'svg'].every((type) => files.some((file) => file.endsWith(type))));
	const sizes = files.map((file) => gzipSync(readFileSync(join(root, file)), { level: 9 }).length);
	const sizeBytes = sizes.reduce((sum, size) => sum + size, 0);
	assert.ok(sizeBytes < MOST_BYTES, `${sizeBytes} bytes`);
});

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

const page = readFileSync(new URL('../README.md', import.meta.url), 'utf8');

for (const name of ['aggregate', 'projection', 'stream', 'publish-subscribe']) {
	test(`${name}.ts prints the text of its page`, async () => {
		const args = ['--conditions=flotilla-src', join(import.meta.dirname, `${name}.ts`)];
		const { stdout } = await promisify(execFile)(process.execPath, args);
		const [, section = ''] = page.split(`(src/${name}.ts)`);
		assert.equal(stdout, /```text\n([^`]*)```/.exec(section)?.[1]);
	});
}

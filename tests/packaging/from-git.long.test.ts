import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { must } from './commands.ts';
import { emptyDirectory } from './consumer.ts';

const skip = !process.env.FLOTILLA_FULL && 'it installs and builds the last commit, with --full';

test('a git URL gives a project that tests and simulates', { skip }, async (t) => {
	const directory = emptyDirectory('git');
	t.after(() => rmSync(directory, { recursive: true, force: true }));
	const url = pathToFileURL(join(import.meta.dirname, '../..'));
	await must(`npx --yes 'git+${url}' new my-app`, directory);
	const project = join(directory, 'my-app');
	assert.match(await must('npm test', project), /pass 3/);
	assert.match(await must('npm run sim -- --seeds 1', project), /Nothing found/);
});

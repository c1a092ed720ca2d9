import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { environmentOf } from '../packaging/commands.ts';
import { emptyDirectory, root } from '../packaging/consumer.ts';
import { fencesOf } from './fences.ts';
import { Follower } from './tutorial.ts';

const page = new URL('docs/start/first-app.md', root);
const steps = fencesOf(page);

test('the commands of the tutorial print what it shows', async () => {
	const directory = emptyDirectory('tutorial');
	const env = { ...environmentOf(process.execPath), FLOTILLA_PORT: '0' };
	await using cleanUp = new AsyncDisposableStack();
	cleanUp.defer(() => rmSync(directory, { recursive: true, force: true }));
	const follower = cleanUp.use(new Follower(fileURLToPath(root), env));
	assert.ok(steps.length > 30, `only ${steps.length} steps`);
	const [creation, ...others] = steps;
	assert.equal(creation?.code, 'npm create flotilla my-app\ncd my-app\n');
	// The only change to the text of the page: the project gets the packages of this checkout.
	const project = join(directory, 'my-app');
	await follower.follow({ ...creation, code: `npx flotilla new ${project}\ncd ${project}\n` });
	for (const step of others) await follower.follow(step);
});

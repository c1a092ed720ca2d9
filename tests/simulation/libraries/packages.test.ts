import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { simulate } from '@flotilla/simulator';

// As a CommonJS package copies them, when a scenario imports it.
const { randomBytes } = process.getBuiltinModule('node:crypto');
const { readFile } = process.getBuiltinModule('node:fs/promises');

const quiet = { seed: 1, instances: 1, clients: 1, faults: 'none' } as const;

test('functions that a package copies before the first run follow the seed, and find no files at home', async () => {
	const path = join(homedir(), '.flotilla-absent');
	const results: string[] = [];
	for (let run = 0; run < 2; run++) {
		const { failures } = await simulate(import.meta.resolve('./clients.ts'), quiet, async () => {
			await assert.rejects(readFile(path), { code: 'ENOENT' });
			results.push(randomBytes(8).toString('hex'));
		});
		assert.deepEqual(failures, []);
	}
	assert.deepEqual(results, [results[0], results[0]]);
});

test('a run waits for the files that a package reads in the background as it loads', async () => {
	// In the checkout, where the app finds the platform.
	const parent = fileURLToPath(new URL('../../../.flotilla/', import.meta.url));
	mkdirSync(parent, { recursive: true });
	using directory = mkdtempDisposableSync(join(parent, 'packages-'));
	mkdirSync(join(directory.path, 'node_modules/configured'), { recursive: true });
	writeFileSync(
		join(directory.path, 'node_modules/configured/index.js'),
		`const { readFile } = require('node:fs/promises');
		exports.configuration = (async () => { for (let count = 0; count < 20; count++) await readFile(__filename); })();`,
	);
	const file = join(directory.path, 'app.ts');
	writeFileSync(
		file,
		`import { configuration } from 'configured';
		import { app, contract, service } from 'flotilla';
		export default app('one', [service(contract('one', { version: 1 }), () => ({ start: () => configuration }))]);`,
	);
	const run = () => simulate(pathToFileURL(file).href, quiet, async () => {});
	const [first, second] = [await run(), await run()];
	assert.deepEqual(first.failures, []);
	assert.equal(first.traceHash, second.traceHash);
});

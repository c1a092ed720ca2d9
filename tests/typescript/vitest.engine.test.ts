import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { ended } from '../../packages/cli/src/sim/testing-command.ts';
import { writeFiles, writeProject } from './project.ts';

const vitest = fileURLToPath(new URL('peers/node_modules/vitest', import.meta.url));
const skip = !existsSync(vitest) && 'Vitest is not installed: npm run engines -- typescript-peers';

const files = {
	// As if the platform were installed: Node loads it, and not Vite. A test would end after 1 ms.
	'vitest.config.mjs': `export default {
		ssr: { resolve: { conditions: ['flotilla-src'] } },
		test: { testTimeout: 1, execArgv: ['--conditions=flotilla-src'], server: { deps: { external: [/packages/] } } },
	};`,
	'src/two.sim.ts': `import { simulation } from '@flotilla/simulator';
		export { default as usual } from './usual.sim';
		export const broken = simulation('broken', import.meta.resolve('./app'), { instances: 1, faults: 'none' }, () => {
			throw new Error('It is broken.');
		});`,
	'src/usual.test.ts': `import { simTest, simTests } from '@flotilla/simulator';
		import usual from './usual.sim';
		simTests(import.meta.resolve('./two.sim.ts'), { seeds: 1, jobs: 1 });
		simTest(usual, { seeds: 1 });`,
};

interface Result {
	readonly fullName: string;
	readonly status: string;
	readonly failureMessages: readonly string[];
}

test('under Vitest each simulation is a test, without its timeout', { skip }, async () => {
	using project = writeProject();
	const cwd = project.path;
	writeFiles(cwd, files);
	symlinkSync(vitest, join(cwd, 'node_modules/vitest'));
	const args = [join(vitest, 'vitest.mjs'), 'run', '--reporter=json', '--outputFile=results.json'];
	const { code, stdout, stderr } = await ended(spawn(process.execPath, args, { cwd }));
	assert.equal(code, 1, stdout + stderr);
	const [file] = JSON.parse(readFileSync(join(cwd, 'results.json'), 'utf8')).testResults;
	const results: readonly Result[] = file.assertionResults;
	assert.deepEqual(
		results.map(({ fullName, status }) => `${fullName}: ${status}`),
		['two.sim.ts broken: failed', 'two.sim.ts usual: passed', 'usual: passed'],
		JSON.stringify(file),
	);
	assert.match(
		results[0]?.failureMessages[0] ?? '',
		/It is broken.*npx flotilla sim src\/two\.sim\.ts --seed 1/s,
	);
});

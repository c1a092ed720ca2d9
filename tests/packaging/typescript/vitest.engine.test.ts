import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { ended } from '../../../packages/cli/src/sim/testing-command.ts';
import { writeFiles, writeProject } from './project.ts';

const vitest = fileURLToPath(new URL('peers/node_modules/vitest', import.meta.url));
const skip = !existsSync(vitest) && 'Vitest is not installed: npm run engines -- typescript-peers';

const files = {
	// As if the platform were installed: Node loads it, and not Vite. A test would end after 1 ms.
	'vitest.config.mjs': `export default {
		ssr: { resolve: { conditions: ['flotilla-src'] } },
		test: { testTimeout: 1, execArgv: ['--conditions=flotilla-src'], server: { deps: { external: [/packages/] } } },
	};`,
	// Only Vite can load TypeScript into a context of node:vm.
	'vm.config.mjs': `export default {
		ssr: { resolve: { conditions: ['flotilla-src'] } },
		environments: { __vitest_vm__: { resolve: { conditions: ['flotilla-src'] } } },
		test: { pool: 'vmForks', execArgv: ['--conditions=flotilla-src'] },
	};`,
	'src/vm.test.ts': `import { simTest } from '@flotilla/simulator';
		simTest('in a context', new URL('./app.ts', import.meta.url).href, { seeds: 1 }, () => {});`,
	'src/two.sim.ts': `import { simulation } from '@flotilla/simulator';
		export { default as usual } from './usual.sim';
		export const broken = simulation('broken', import.meta.resolve('./app'), { instances: 1, faults: 'none' }, () => {
			throw new Error('It is broken.');
		});`,
	'src/usual.test.ts': `import { simTest, simTests } from '@flotilla/simulator';
		import usual from './usual.sim';
		simTests(import.meta.resolve('./two.sim.ts'), { seeds: 1, jobs: 1 });
		simTest(usual, { seeds: 1 });`,
	'src/expect.test.ts': `import { simTest } from '@flotilla/simulator';
		import { expect } from 'vitest';
		import usual from './usual.sim';
		type Erased = {
			readonly movesAllLines: true;
		};
		const options = { seeds: 1, instances: 1, faults: 'none', settleMs: 1000 };
		simTest('holds', usual.app, options, async (world) => {
			world.eventually('one', () => expect(1).toBe(1));
			world.eventually('each', () => [1, 2].map((one) => expect(one).toBeGreaterThan(0)));
			world.eventually('later', () => expect(Promise.resolve(1)).resolves.toBe(1));
		});
		simTest('violated', usual.app, options, async (world) => {
			world.eventually('later', () => expect(Promise.resolve(1)).resolves.toBe(2));
		});
		simTest('thrown', usual.app, options, async () => {
			expect(1).toBe(3);
		});`,
};

interface Result {
	readonly fullName: string;
	readonly status: string;
	readonly failureMessages: readonly string[];
}

/** Runs one test file, in which some test fails. */
async function resultsOf(file: string, ...options: string[]): Promise<readonly Result[]> {
	using project = writeProject();
	const cwd = project.path;
	writeFiles(cwd, files);
	symlinkSync(vitest, join(cwd, 'node_modules/vitest'));
	const reporting = ['--reporter=json', '--outputFile=results.json'];
	const args = [join(vitest, 'vitest.mjs'), 'run', file, ...reporting, ...options];
	const { code, stdout, stderr } = await ended(spawn(process.execPath, args, { cwd }));
	assert.equal(code, 1, stdout + stderr);
	const [report] = JSON.parse(readFileSync(join(cwd, 'results.json'), 'utf8')).testResults;
	assert.notEqual(report.assertionResults.length, 0, report.message);
	return report.assertionResults;
}

function assertStatuses(results: readonly Result[], expected: readonly string[]): void {
	const statuses = results.map(({ fullName, status }) => `${fullName}: ${status}`);
	assert.deepEqual(statuses, expected, JSON.stringify(results));
}

test('under Vitest each simulation is a test, without its timeout', { skip }, async () => {
	const results = await resultsOf('src/usual.test.ts');
	assertStatuses(results, [
		'two.sim.ts broken: failed',
		'two.sim.ts usual: passed',
		'usual: passed',
	]);
	assert.match(
		results[0]?.failureMessages[0] ?? '',
		/It is broken.*npx flotilla sim src\/two\.sim\.ts --seed 1/s,
	);
});

test('a check may return a matcher of Vitest, and a failed one has its line', {
	skip,
}, async () => {
	const results = await resultsOf('src/expect.test.ts');
	assertStatuses(results, ['holds: passed', 'violated: failed', 'thrown: failed']);
	assert.match(results[1]?.failureMessages[0] ?? '', /expected 1 to be 2/);
	assert.match(results[2]?.failureMessages[0] ?? '', /expect\.test\.ts:17 +expect\(1\)\.toBe\(3\)/);
});

test('simTest rejects a pool that uses node:vm, and names the alternatives', { skip }, async () => {
	const [result] = await resultsOf('src/vm.test.ts', '--config=vm.config.mjs');
	assert.match(result?.failureMessages[0] ?? '', /context of node:vm.*'forks'.*simTests/);
});

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
	cpSync,
	mkdirSync,
	mkdtempDisposableSync,
	renameSync,
	symlinkSync,
	writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';

const SOURCE = 'packages/a/src/sum.ts';
const SUM = 'export const sum = 2;';
const TEST = `import assert from 'node:assert';
import { test } from 'node:test';
import { sum } from './sum.ts';
test('it adds', () => {
	console.log('noise on stdout');
	console.error('noise on stderr');
	process.emitWarning('noise as a warning');
	assert.equal(sum, 2);
});`;

/** Starts the runner in a repository with one unit test and one test that has its own process. */
function start(sum: string, ...args: string[]) {
	const root = mkdtempDisposableSync(join(tmpdir(), 'flotilla-runner-'));
	// As editors do: the new file replaces the old one.
	const save = (path: string, text: string): void => {
		mkdirSync(dirname(join(root.path, path)), { recursive: true });
		writeFileSync(join(root.path, '.saving'), text);
		renameSync(join(root.path, '.saving'), join(root.path, path));
	};
	for (const name of ['test.mjs', 'testing', '../packages/flotilla/bin/compile-cache.js']) {
		const filter = (path: string) => !path.endsWith('.test.ts');
		cpSync(join(import.meta.dirname, name), join(root.path, 'scripts', name), {
			recursive: true,
			filter,
		});
	}
	// Not all of node_modules: this runner would empty the compile cache of the run around it.
	mkdirSync(join(root.path, 'node_modules'));
	symlinkSync(
		join(import.meta.dirname, '../node_modules/fast-check'),
		join(root.path, 'node_modules/fast-check'),
		'junction',
	);
	save('package.json', '{ "type": "module" }');
	save(SOURCE, sum);
	save('packages/a/src/sum.test.ts', TEST);
	save('examples/whole.test.ts', TEST.replace('./sum.ts', `../${SOURCE}`));
	const child = spawn(process.execPath, ['scripts/test.mjs', ...args], { cwd: root.path });
	const closed = once(child, 'close');
	let output = '';
	for (const stream of [child.stdout, child.stderr]) {
		stream.setEncoding('utf8').on('data', (text) => {
			output += text;
		});
	}
	return {
		save,
		ended: async () => ({ code: (await closed)[0], output }),
		/** Resolves with the output since the last call. */
		async waiting(): Promise<string> {
			while (!output.includes('Watching for changes')) {
				assert.equal(child.exitCode, null, output);
				await Promise.race([once(child.stdout, 'data'), closed]);
			}
			const seen = output;
			output = '';
			return seen;
		},
		async [Symbol.asyncDispose]() {
			child.kill();
			await closed;
			root.remove();
		},
	};
}

test('a run that passes prints its progress and the counts, and no output of the tests', async () => {
	await using runner = start(SUM, '--jobs=1');
	const { code, output } = await runner.ended();
	assert.deepEqual(output.replaceAll(/ +[\d.]+ s +[\d.]+ s CPU /g, '').split('\n'), [
		'2 test files in 2 jobs',
		'1/2  ok examples/whole.test.ts',
		'2/2  ok packages/a/src/sum.test.ts',
		'',
		'2 passed, 0 failed, 0 skipped',
		'',
	]);
	assert.equal(code, 0);
});

test('a run that fails shows the error and the output, and exits with 1', async () => {
	await using runner = start('export const sum = 3;');
	const { code, output } = await runner.ended();
	assert.match(output, /✖ packages\/a\/src\/sum\.test\.ts: it adds\n.*3 == 2/);
	const [progress = ''] = output.split('FAILED:');
	assert.equal(progress.match(/\| noise on stderr/g)?.length, 2);
	assert.match(output, /\n0 passed, 2 failed, 0 skipped\n$/);
	assert.equal(code, 1);
});

test('--watch runs the matching tests again after each change, also new ones', async () => {
	await using runner = start(SUM, '--watch', 'sum');
	assert.match(await runner.waiting(), /1 passed, 0 failed/);
	runner.save(SOURCE, 'export const sum = 3;');
	assert.match(await runner.waiting(), /Changed: packages\/a\/src\/sum\.ts.*0 passed, 1 failed/s);
	runner.save('packages/a/src/new/sum.test.ts', TEST.replace('./sum.ts', '../sum.ts'));
	assert.match(await runner.waiting(), /0 passed, 2 failed/);
	runner.save(SOURCE, SUM);
	assert.match(await runner.waiting(), /2 passed, 0 failed/);
});

test('--watch without words runs the tests beside the changed file', async () => {
	await using runner = start(SUM, '--watch');
	assert.doesNotMatch(await runner.waiting(), /passed/);
	runner.save(SOURCE, 'export const sum = 1 + 1;');
	assert.match(await runner.waiting(), /sum\.test\.ts\n\n1 passed, 0 failed/);
});

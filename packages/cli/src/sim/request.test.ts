import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { requestOf, type SimArguments } from './request.ts';
import { inDirectory, simulationOf } from './testing-command.ts';

const plain: SimArguments = { save: true };

/** Makes a directory with a simulation and a saved finding. */
function withFinding(use: (directory: string, finding: string) => void): Promise<void> {
	return inDirectory({ 'counter.sim.ts': simulationOf('counter') }, async (directory) => {
		mkdirSync(join(directory, 'regressions'));
		const finding = join(directory, 'regressions/one.json');
		const saved = { version: 1, simulation: 'counter', seed: 7, only: ['a#1'], forMs: 500 };
		writeFileSync(finding, JSON.stringify({ ...saved, found: {} }));
		use(directory, finding);
	});
}

test('a directory stands for the simulations below it, 20 seeds of each, earlier findings first', async () => {
	await withFinding((directory) => {
		mkdirSync(join(directory, 'node_modules'));
		writeFileSync(join(directory, 'node_modules/external.sim.ts'), '');
		const { batch, shows, saves } = requestOf(directory, plain);
		assert.deepEqual(batch.files, [pathToFileURL(join(directory, 'counter.sim.ts')).href]);
		assert.deepEqual([batch.seeds.length, batch.seeds[0], batch.regressions], [20, 1, true]);
		assert.deepEqual([shows, saves], ['text', true]);
	});
});

test('--seed alone is one run, with --seeds the first of several', async () => {
	await withFinding((directory) => {
		const one = requestOf(directory, { ...plain, seed: 5 }).batch;
		assert.deepEqual([one.seeds, one.regressions], [[5], false]);
		assert.deepEqual(requestOf(directory, { ...plain, seed: 5, seeds: 3 }).batch.seeds, [5, 6, 7]);
		const random = requestOf(directory, { ...plain, random: true, seeds: 2 }).batch.seeds;
		assert.equal(random[1], (random[0] ?? 0) + 1);
	});
});

test('--only names the faults of one seed, and --trace leaves out earlier findings', async () => {
	await withFinding((directory) => {
		const onlyOf = (...only: string[]) =>
			requestOf(directory, { ...plain, seed: 5, only }).batch.options?.only;
		assert.deepEqual(onlyOf('none'), []);
		assert.deepEqual(onlyOf('process.crash/nemesis#0'), ['process.crash/nemesis#0']);
		assert.throws(() => onlyOf('process.crash'), /'process.crash' is not the id of a fault/);
		assert.throws(() => requestOf(directory, { ...plain, only: ['none'] }), /--only needs --seed/);
		assert.throws(() => onlyOf('process.crsh/nemesis#0'), /There is no fault 'process\.crsh'/);
		assert.equal(requestOf(directory, { ...plain, trace: true }).batch.regressions, false);
	});
});

test('a saved finding is run as it was found, and nothing about it can be changed', async () => {
	await withFinding((_, finding) => {
		const { batch, saves } = requestOf(finding, { ...plain, trace: true });
		assert.deepEqual(batch.seeds, [7]);
		assert.deepEqual(batch.simulations, ['counter']);
		assert.deepEqual([batch.options?.only, batch.options?.forMs], [['a#1'], 500]);
		assert.equal(saves, false);
		assert.throws(() => requestOf(finding, { ...plain, seed: 1 }), /leave out --seed/);
		assert.throws(() => requestOf(finding, { ...plain, for: 1 }), /leave out --for/);
	});
});

test('conflicting options and missing paths are rejected with a message', async () => {
	await withFinding((directory, finding) => {
		mkdirSync(join(directory, 'nothing'));
		const rejected = (path: string, typed: Partial<SimArguments>, says: RegExp): void => {
			assert.throws(() => requestOf(path, { ...plain, ...typed }), {
				name: 'UsageError',
				message: says,
			});
		};
		rejected(join(directory, 'missing'), {}, /There is no file or directory/);
		rejected(
			join(directory, 'nothing'),
			{},
			/no \*\.sim\.ts below[\s\S]*export default simulation\(/,
		);
		rejected(directory, { faults: ['network.lost'] }, /no fault 'network\.lost'.*network\.loss/);
		rejected(directory, { trace: true, seeds: 2 }, /--trace prints a single run/);
		writeFileSync(finding, '{');
		rejected(finding, {}, /one\.json is not a regression/);
		writeFileSync(finding, '{"version":9}');
		rejected(finding, {}, /has the version 9; this simulator reads 1/);
	});
});

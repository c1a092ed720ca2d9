import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findingText, runBatch, simulate } from '@flotilla/simulator';
import { Counter } from './app.ts';

test('a run that fails while a warning is shrunk becomes a finding, with its own replay', async () => {
	const ran: number[] = [];
	const { warnings, findings } = await runBatch({
		files: [import.meta.resolve('./wrong-clock.sim.ts')],
		seeds: [3],
		jobs: 1,
		on: { ran: ({ failures }) => ran.push(failures.length) },
	});
	assert.deepEqual(ran, [0], 'the seed itself passes');
	assert.equal(warnings.length, 1);
	assert.match(findings[0]?.failure.message ?? '', /the clock is right/);
	assert.deepEqual(findings[0]?.investigated?.only, []);
});

test('a stopped batch keeps the story of the finding that it shrinks, and of one that waits', async () => {
	const stop = new AbortController();
	const { findings, warnings } = await runBatch({
		files: [import.meta.resolve('./wrong-clock.sim.ts')],
		seeds: [3],
		options: { faults: 'none' },
		jobs: 1,
		signal: stop.signal,
		on: { shrinking: () => stop.abort() },
	});
	assert.ok(findings[0]?.investigated);
	const { investigated, remark = '' } = warnings[0] ?? {};
	assert.ok(investigated);
	assert.match(findingText('counter', investigated), /What happened:.*update counts/s);
	assert.match(remark, /stopped.* run its seed again/);
});

test('a stopped batch reports a run that has failed while a warning was shrunk', async () => {
	const stop = new AbortController();
	const { findings } = await runBatch({
		files: [import.meta.resolve('./wrong-clock.sim.ts')],
		seeds: [3],
		jobs: 1,
		signal: stop.signal,
		on: { found: () => stop.abort() },
	});
	assert.match(findings[0]?.failure.message ?? '', /the clock is right/);
});

test('coverage lists the steps and compensations that no run has reached, each by its name', async () => {
	const app = import.meta.resolve('./app.ts');
	const { coverage } = await simulate(app, { seed: 1, faults: 'none' }, async (world) => {
		await world.client(Counter).upload({ isRare: false });
		await world.client(Counter).copy();
	});
	const ofSagas = coverage.filter(({ kind }) => kind === 'step' || kind === 'compensation');
	assert.deepEqual(ofSagas.map(({ kind, name, count }) => `${kind} ${name}: ${count}`).sort(), [
		'compensation counter@1/upload:verify-3ds: 0',
		'step counter@1/copy:page …: 2',
		'step counter@1/never:first: 0',
		'step counter@1/upload:upload-s3: 1',
		'step counter@1/upload:verify-3ds: 0',
	]);
});

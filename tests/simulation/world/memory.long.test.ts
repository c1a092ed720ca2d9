import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { runBatch, runSeed } from '@flotilla/simulator';
import { short } from './memory.sim.ts';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

const mebibyte = 2 ** 20;
const file = import.meta.resolve('./memory.sim.ts');

function heapMiB(): number {
	collect();
	collect();
	return process.memoryUsage().heapUsed / mebibyte;
}

/** Node never frees modules and their data: about a quarter of a MiB for each run of this app. */
const heldByRunMiB = 0.4;

const { warmUp, measured, inBatch } = process.env.FLOTILLA_FULL
	? { warmUp: 50, measured: 250, inBatch: 500 }
	: { warmUp: 30, measured: 60, inBatch: 60 };

test('the runs of one thread leave their modules, and nothing else', async (context) => {
	for (let seed = 1; seed <= warmUp; seed++) await runSeed(short, { seed });
	const first = heapMiB();
	const { external } = process.memoryUsage();
	for (let run = 1; run <= measured; run++) await runSeed(short, { seed: warmUp + run });
	const grownMiB = heapMiB() - first;
	context.diagnostic(
		`${measured} runs grew a heap of ${first.toFixed(0)} MiB by ${grownMiB.toFixed(0)}`,
	);
	assert.ok(grownMiB < measured * heldByRunMiB, `grown by ${grownMiB.toFixed(1)} MiB`);
	const outside = (process.memoryUsage().external - external) / mebibyte;
	assert.ok(outside < measured * 0.02, `memory of databases: grown by ${outside.toFixed(1)} MiB`);
});

test('a batch stays within the memory limit of its worker', async (context) => {
	const resident: number[] = [];
	const heapBeforeMiB = heapMiB();
	let runs = 0;
	const { findings } = await runBatch({
		files: [file],
		seeds: Array.from({ length: inBatch }, (_, index) => index + 1),
		jobs: 1,
		on: {
			ran: () => {
				runs += 1;
				if ([warmUp, inBatch].includes(runs)) resident.push(process.memoryUsage.rss() / mebibyte);
			},
		},
	});
	assert.deepEqual(findings, []);
	const [early = 0, last = 0] = resident;
	context.diagnostic(`resident MiB: ${resident.map(Math.round).join(', ')}`);
	// The pool replaces a worker above its limit, which frees all of its memory.
	assert.ok(last - early < 256, 'grown by more than the limit of the worker');
	assert.ok(
		heapMiB() - heapBeforeMiB < inBatch * 0.04,
		'the main thread keeps nothing of the runs',
	);
});

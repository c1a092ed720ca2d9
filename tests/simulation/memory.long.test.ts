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

test('three hundred runs of one thread leave their modules, and nothing else', async (context) => {
	for (let seed = 1; seed <= 50; seed++) await runSeed(short, { seed });
	const first = heapMiB();
	const { external } = process.memoryUsage();
	for (let seed = 51; seed <= 300; seed++) await runSeed(short, { seed });
	const grownMiB = heapMiB() - first;
	context.diagnostic(
		`heap after 50 runs ${first.toFixed(0)} MiB, after 300 ${heapMiB().toFixed(0)} MiB`,
	);
	assert.ok(grownMiB < 250 * heldByRunMiB, `grown by ${grownMiB.toFixed(1)} MiB`);
	const outside = (process.memoryUsage().external - external) / mebibyte;
	assert.ok(outside < 5, `memory of databases: grown by ${outside.toFixed(1)} MiB`);
});

test('a batch of five hundred seeds stays within the memory limit of its worker', async (context) => {
	const resident: number[] = [];
	const heapBeforeMiB = heapMiB();
	let runs = 0;
	const { findings } = await runBatch({
		files: [file],
		seeds: Array.from({ length: 500 }, (_, index) => index + 1),
		jobs: 1,
		on: {
			ran: () => {
				runs += 1;
				if ([50, 250, 500].includes(runs)) resident.push(process.memoryUsage.rss() / mebibyte);
			},
		},
	});
	assert.deepEqual(findings, []);
	const [after50 = 0, , after500 = 0] = resident;
	context.diagnostic(`resident MiB: ${resident.map(Math.round).join(', ')}`);
	// The pool replaces a worker above its limit, which frees all of its memory.
	assert.ok(after500 - after50 < 256, 'grown by more than the limit of the worker');
	assert.ok(heapMiB() - heapBeforeMiB < 20, 'the main thread keeps nothing of the runs');
});

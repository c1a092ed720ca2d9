import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { runSeed } from '@flotilla/simulator';
import { bank } from '../platform/bank/bank.sim.ts';
import { hashes, hashesOf, seeds, shop } from './hashes.ts';

test('same seed, same trace: in this process, in others, in another time zone and language', async () => {
	const here = await hashes(seeds);
	assert.equal(hashesOf(), here);
	assert.equal(hashesOf({ TZ: 'Asia/Tokyo', LANG: 'de_DE.UTF-8' }), here);
	const different = new Set(here.split('\n').map((line) => line.split(' ')[1]));
	assert.equal(different.size, seeds.length + 1);
});

test('same trace, with both ways to drain microtasks and with shared or separate modules', async () => {
	const platform = import.meta.resolve('flotilla');
	const source = readFileSync(new URL(platform), 'utf8');
	const replacements = new Map([[platform, `${source}\n// changed`]]);
	const simulations = [bank, shop.oneProcess, ...(process.env.FLOTILLA_FULL ? [shop.fleet] : [])];
	for (const simulation of simulations) {
		const seed = 4;
		const { traceHash } = await runSeed(simulation, { seed });
		const macrotask = await runSeed(simulation, { seed, drain: 'macrotask' });
		assert.equal(macrotask.traceHash, traceHash, 'drained by macrotasks');
		const own = await runSeed(simulation, { seed, ownPlatform: true });
		assert.equal(own.traceHash, traceHash, 'a platform for each process');
		const changed = await runSeed(simulation, { seed, replacements });
		assert.equal(changed.traceHash, traceHash, 'a platform with another comment');
		const inWords = await runSeed(simulation, { seed, entries: 100 });
		assert.equal(inWords.traceHash, traceHash, 'kept in words');
	}
});

test('same trace, regardless of earlier runs in the thread', async () => {
	const [first] = (await hashes([2])).split('\n');
	for (const seed of [9, 8]) await runSeed(bank, { seed });
	// This run ends early with an escape, while calls are in progress.
	const url = new URL('../platform/bank/app.ts', import.meta.url);
	const source = readFileSync(url, 'utf8');
	const call = 'await fetch("http://127.0.0.1:9"); const { balance }';
	const escaping = source.replace('const { balance }', call);
	assert.notEqual(escaping, source);
	const failed = await runSeed(bank, { seed: 7, replacements: new Map([[url.href, escaping]]) });
	assert.equal(failed.failures[0]?.kind, 'escape');
	const [again] = (await hashes([2])).split('\n');
	assert.equal(again, first);
});

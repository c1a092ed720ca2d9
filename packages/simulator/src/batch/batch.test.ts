import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { runBatch } from './batch.ts';

const source = `
import { simulation } from '${import.meta.resolve('../simulation/simulation.ts')}';
export const checkout = simulation('checkout', import.meta.resolve('./app.ts'), {}, async () => {});
`;

test('simulations that share a directory of saved findings need different names', async (t) => {
	const directory = mkdtempSync(join(tmpdir(), 'flotilla-names-'));
	t.after(() => rmSync(directory, { recursive: true }));
	mkdirSync(join(directory, 'other'));
	const list = (...names: readonly string[]) => {
		for (const name of names) writeFileSync(join(directory, name), source);
		const files = names.map((name) => pathToFileURL(join(directory, name)).href);
		return runBatch({ files, seeds: [], jobs: 1 });
	};
	await assert.rejects(list('a.sim.ts', 'b.sim.ts'), {
		code: 'FLOTILLA_SIM_INVALID',
		message: /b\.sim\.ts cannot be run: .*a\.sim\.ts also exports a simulation named 'checkout'/,
	});
	assert.equal((await list('a.sim.ts', 'other/b.sim.ts')).simulations.length, 2);
});

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { simulate } from './simulate.ts';

/** The policies of group commit recognize a statement by the identity of its strings. */
const source = `
	import { app, contract, service, sql } from 'flotilla';
	const newPiece = () => sql(Object.assign(['1'], { raw: ['1'] }));
	const select = (piece) => sql\`select \${piece}\`;
	const implement = () => {
		const piece = newPiece();
		console.log(select(piece).strings === select(piece).strings);
		for (let count = 0; count < 2_000; count++) select(newPiece());
		return { queries: { get: () => {} } };
	};
	export default app('dynamic', [service(contract('one', { version: 1, queries: { get: {} } }), {}, implement)]);`;

test('the dynamic SQL of earlier runs does not change a run', async (t) => {
	const directory = mkdtempSync(join(import.meta.dirname, '.app-'));
	t.after(() => rmSync(directory, { recursive: true }));
	const file = pathToFileURL(join(directory, 'app.js'));
	writeFileSync(file, source);
	const run = () => simulate(file.href, { seed: 1, instances: 1, faults: 'none' }, async () => {});
	const [first, second] = [await run(), await run()];
	assert.deepEqual(first.failures, []);
	assert.equal(second.traceHash, first.traceHash);
});

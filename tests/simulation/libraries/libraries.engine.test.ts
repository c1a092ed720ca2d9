import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const peers = new URL('peers/', import.meta.url);
const script = fileURLToPath(new URL('hashes.ts', peers));
const skip =
	!existsSync(new URL('node_modules', peers)) &&
	'The libraries are not installed: npm run engines -- library-peers';

interface Result {
	readonly seed: number;
	readonly traceHash: string;
	readonly failures: readonly unknown[];
	readonly faults: number;
}

/** Runs the seeds one after another in a new process. */
async function resultsOf(seeds: readonly number[]): Promise<readonly Result[]> {
	const args = ['--conditions=flotilla-src', '--import=@flotilla/loader/register', script];
	const { stdout } = await promisify(execFile)(process.execPath, [...args, ...seeds.map(String)]);
	return stdout
		.trim()
		.split('\n')
		.map((line) => JSON.parse(line));
}

test('jose, S3, its presigner, Stripe, Nodemailer, React Email and OpenAI run in handlers, with one hash for each seed', {
	skip,
}, async () => {
	// The libraries prepare themselves in the first run of a process, so each process begins with another seed.
	const forwards = await resultsOf([1, 2, 3, 4, 1]);
	const backwards = await resultsOf([4, 3, 2, 1]);
	assert.deepEqual(
		forwards.flatMap(({ failures }) => failures),
		[],
	);
	assert.deepEqual(forwards, [...backwards.toReversed(), forwards[0]]);
	assert.equal(new Set(forwards.map(({ traceHash }) => traceHash)).size, 4);
	assert.ok(forwards.some(({ faults }) => faults > 0));
});

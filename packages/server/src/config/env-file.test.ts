import assert from 'node:assert/strict';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseEnv } from 'node:util';
import { loadEnvFiles } from './env-file.ts';

/** Loads a file, and takes its variables out of the environment again. */
async function load(text: string): Promise<NodeJS.Dict<string>> {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'env-'));
	const path = join(directory.path, 'saved.env');
	await writeFile(path, text);
	const names = await loadEnvFiles([path]);
	const added = Object.fromEntries(names.map((name) => [name, process.env[name]]));
	for (const name of names) delete process.env[name];
	return added;
}

const clean = [
	"# it's a comment",
	'T_PLAIN=a=b c  # why',
	'',
	'export T_EXPORTED = 1',
	'T_EMPTY=',
	'T_LINES="one',
	'T_INSIDE=two\\nthree" # why',
	`T_JSON='{"a": "#1"}'`,
	'T_TICKS=`"it\'s"`',
	"T_WORD=it's",
];

test('a file has the variables that Node reads from it, with any line ends', async () => {
	const expected = { ...parseEnv(clean.join('\n')) };
	assert.equal(Object.keys(expected).length, 7);
	for (const end of ['\n', '\r\n', '\r']) assert.deepEqual(await load(clean.join(end)), expected);
});

test('a line that would be skipped or cut is an error that names it, but not its value', async () => {
	for (const [lines, problem] of [
		['T_B: secret', 'neither'],
		['T_B: secret=1', 'neither'],
		['secret', 'neither'],
		['=secret', 'neither'],
		['set T_B=secret', 'neither'],
		['T_B="secret\nT_C=1', 'quote'],
		['T_B="secret\nT_C="1"', 'quote'],
		["T_B='secret\nT_C=''", 'quote'],
		['T_B="{"secret":1}"', 'quote'],
	]) {
		const message = new RegExp(`^Line 3 of \\S*saved\\.env is invalid: (?!.*secret).*${problem}`);
		await assert.rejects(load(`T_A="1\r\n2"\r\n${lines}\nT_D=1`), { message });
		assert.equal(process.env.T_A, undefined);
	}
});

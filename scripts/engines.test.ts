// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the sample is a script
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const script = fileURLToPath(new URL('engines.mjs', import.meta.url));

function engines(mode: string, ...args: string[]) {
	const env = { ...process.env, FLOTILLA_ENGINES: mode, FLOTILLA_POSTGRES_URL: undefined };
	return spawnSync(process.execPath, [script, ...args], { env, encoding: 'utf8' });
}

test('off: the command runs without an engine, loudly, and its exit code counts', () => {
	const source = 'console.log(`url ${process.env.FLOTILLA_POSTGRES_URL}`); process.exit(7)';
	const { status, stdout, stderr } = engines('off', 'postgres', '--', 'node', '-e', source);
	assert.equal(status, 7);
	assert.equal(stdout, 'url undefined\n');
	assert.match(stderr, /SKIPPED: every postgres suite/);
});

test('a browser that FLOTILLA_CHROMIUM names is taken', () => {
	const source = 'console.log(process.env.FLOTILLA_CHROMIUM)';
	const run = (mode: string, given: string) =>
		spawnSync(process.execPath, [script, 'chromium', '--', 'node', '-e', source], {
			env: { ...process.env, FLOTILLA_ENGINES: mode, FLOTILLA_CHROMIUM: given },
			encoding: 'utf8',
		});
	assert.equal(run('required', process.execPath).stdout, `${process.execPath}\n`);
	assert.match(run('found', '/nowhere').stderr, /chromium suite, because it is not installed/);
});

test('unknown engines, modes and commands are rejected', () => {
	assert.match(engines('off', 'oracle', '--', 'node').stderr, /unknown engine oracle/);
	assert.match(engines('maybe', 'postgres', '--', 'node').stderr, /auto, required, found or off/);
	assert.equal(engines('off', 'postgres', '--', 'no-such-command').status, 1);
});

test('without a command the exit code says whether the engine is there', () => {
	const { status, stderr } = engines('found', 'nginx');
	assert.match(
		stderr,
		status === 0 ? /nginx is ready/ : /nginx suite, because it is not installed/,
	);
});
